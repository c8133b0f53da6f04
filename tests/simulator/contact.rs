//! For any lock, target and shape, exactly the named pairs of machines lose contact.
//!
//! The machines of a shipped lock get servers that talk to everybody all the time. Contact is read from the messages
//! that arrive, and compared with what the manual says about the words.

use crate::support::{CATALOGUE, Run, ScriptedRun};
use fencepost_catalogue::trivial;
use fencepost_lock::{AnyLock, Env};
use fencepost_model::{
    Descriptor, EventKind, Plan, ProcessId, Roster, Settings, Span, TraceEvent, WorldEvent,
};
use fencepost_sim::{
    ClientContext, DeathCause, LinkId, NoProjection, Projection, ReplyTo, Server, ServerContext, SimSystem,
    StartKind,
};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;
use std::any::Any;
use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;

type Machines = BTreeSet<usize>;
type Pairs = BTreeSet<(usize, usize)>;

const CLIENTS: usize = 4;
const TICK: Span = Span::from_millis(20);

/// A lock's machines. The last server with data leads, if the lock has a leader.
#[derive(Clone)]
struct Cluster {
    descriptor: Descriptor,
    roles: Vec<&'static str>,
    data: usize,
    leader: Option<usize>,
}

struct Talker {
    cluster: Cluster,
    links: Vec<LinkId>,
}

impl Server for Talker {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        if boot == StartKind::First && self.cluster.leader == Some(world.me().index()) {
            world.promoted();
        }
        (0..world.me().0).for_each(|peer| _ = world.connect(ProcessId(peer)));
        self.timer(world, 0);
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, _: u32) {
        self.links.iter().for_each(|link| world.write(*link, "link", ()));
        let (me, next) = (world.me(), world.mono() + TICK);
        let peers = (0..self.cluster.roles.len() as u32).map(ProcessId).filter(|peer| *peer != me);
        peers.for_each(|peer| world.send(peer, "datagram", ()));
        world.timer(next, 0);
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, _: Box<dyn Any>) {
        world.reply(&from, ());
    }

    fn linked(&mut self, _: &mut ServerContext<'_>, link: LinkId, _: ProcessId) {
        self.links.push(link);
    }

    fn died(&mut self, _: &mut ServerContext<'_>, _: DeathCause) {
        self.links.clear();
    }
}

impl SimSystem for Cluster {
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, _: &Plan, _: usize) -> Box<dyn Server> {
        Box::new(Talker { cluster: self.clone(), links: Vec::new() })
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        trivial::none().lock(client)
    }

    fn projection(&self, _: &Plan, _: &Roster) -> Box<dyn Projection> {
        Box::new(NoProjection)
    }
}

impl Cluster {
    fn of(lock: &str) -> Cluster {
        let descriptor = CATALOGUE.system(lock).unwrap().descriptor();
        let machines = (descriptor.machines)(&Settings::defaults(descriptor.settings));
        let roles: Vec<&str> = machines.iter().map(|machine| machine.role).collect();
        let data = roles.iter().filter(|role| ["store", "node", "replica"].contains(role)).count();
        Cluster { descriptor, leader: (roles.first() == Some(&"store")).then(|| data - 1), roles, data }
    }

    /// Runs a fault that begins at 100 ms.
    fn run(&self, fault: &str, seed: u64) -> Run {
        let servers = self.roles.len() as u32;
        let run = ScriptedRun::with(self.clone(), "")
            .seed(seed)
            .set("length = '500ms'")
            .set("network.retransmit = '1ms'");
        let run = run.clients(CLIENTS as u32).fault(&format!("at = '100ms'\n{fault}"));
        run.each_client(async move |me| {
            for _ in 0..24 {
                let until = me.env().mono() + TICK;
                let ask =
                    |server| me.env().request::<(), ()>(ProcessId(server), crate::support::ASK, (), until);
                fencepost_lock::join_all((0..servers).map(ask)).await;
                me.env().sleep_until(until).await;
            }
        })
        .run()
    }

    fn everybody(&self) -> Machines {
        (0..self.roles.len() + CLIENTS).collect()
    }

    /// The machines of a word. A share is drawn at random, so it is taken from `drawn` after a check of its size.
    fn meaning(&self, word: &str, drawn: &Machines) -> Machines {
        let (servers, data) = (self.roles.len(), self.data);
        match word {
            "servers" | "store" | "node" => (0..servers).collect(),
            "nodes" => (0..data).collect(),
            "replicas" | "sentinels" => (0..servers).filter(|it| word.starts_with(self.roles[*it])).collect(),
            "clients" | "client" => (servers..servers + CLIENTS).collect(),
            "c3" => [servers + 2].into(),
            "server-2" => (1..servers.min(2)).collect(),
            "leader" => self.leader.into_iter().collect(),
            "followers" => (0..self.leader.unwrap_or(0)).collect(),
            "minority" if data < 3 => Machines::new(),
            // The fault has not struck, because another of its words has no machine.
            _ if drawn.is_empty() => [0].into(),
            share => {
                for tier in [0..data, data..servers].into_iter().filter(|tier| !tier.is_empty()) {
                    let size = if share == "majority" { tier.len() / 2 + 1 } else { (tier.len() / 2).max(1) };
                    assert_eq!(drawn.range(tier).count(), size, "{share}: {drawn:?}");
                }
                assert!(share != "leader-side" || self.leader.is_none_or(|it| drawn.contains(&it)));
                drawn.range(..servers).copied().collect()
            }
        }
    }

    /// The machines of a list; none if one of its words has none.
    fn named(&self, words: &[&str], run: &Run) -> Machines {
        let struck = run.select_events(|kind| match kind {
            EventKind::World(WorldEvent::Fired { struck, .. }) => Some(struck.processes.clone()),
            _ => None,
        });
        let drawn = struck.iter().flat_map(|(_, all)| all).map(|process| process.index()).collect();
        let all: Vec<Machines> = words.iter().map(|word| self.meaning(word, &drawn)).collect();
        all.iter().flatten().copied().filter(|_| all.iter().all(|it| !it.is_empty())).collect()
    }

    /// Checks that messages arrive in this time between exactly those machines that are not apart.
    fn assert_contact(&self, run: &Run, millis: Range<u64>, is_apart: impl Fn(usize, usize) -> bool) {
        let servers = self.roles.len();
        let all = || self.everybody().into_iter().flat_map(|to| (0..servers).map(move |from| (from, to)));
        let among_servers: Pairs =
            all().filter(|&(from, to)| to < servers && from != to && !is_apart(from, to)).collect();
        // A stream stops without its acknowledgements.
        let links: Pairs = among_servers.iter().copied().filter(|&(from, to)| !is_apart(to, from)).collect();
        // An answer needs a request, and so both directions.
        let answers: Pairs =
            all().filter(|&(from, to)| to >= servers && !is_apart(from, to) && !is_apart(to, from)).collect();
        for (kind, expected) in [("link", &links), ("datagram", &among_servers), ("reply", &answers)] {
            let arrived = run.select_events(|event| match event {
                EventKind::Trace(TraceEvent::Delivered { source, target, label, .. })
                    if label.ends_with(kind) =>
                {
                    Some((source.index(), target.index()))
                }
                _ => None,
            });
            let arrived: Pairs = arrived
                .iter()
                .filter(|(at, _)| millis.contains(&(at.0 / 1_000_000)))
                .map(|it| it.1)
                .collect();
            assert_eq!(&arrived, expected, "{kind} in {millis:?}");
        }
    }
}

fn locks() -> impl Strategy<Value = &'static str> {
    let all: Vec<&str> =
        CATALOGUE.descriptors().map(|it| it.name).filter(|lock| Cluster::of(lock).data > 0).collect();
    prop_oneof![select(all), select(vec!["raft", "redlock", "redis-failover"])]
}

fn targets() -> impl Strategy<Value = Vec<&'static str>> {
    let words = vec![
        "leader",
        "followers",
        "server-2",
        "servers",
        "nodes",
        "clients",
        "majority",
        "minority",
        "leader-side",
    ];
    (select(words), any::<bool>())
        .prop_map(|(word, has_client)| [word, "c3"][..1 + usize::from(has_client)].to_vec())
}

/// Whether the file would be refused, because no lock in it knows the word.
fn is_unknown(cluster: &Cluster, word: &str) -> bool {
    ["server-2", "replicas", "sentinels"].contains(&word)
        && cluster.meaning(word, &Machines::new()).is_empty()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn exactly_the_named_pairs_lose_contact(
        lock in locks(),
        who in targets(),
        side in select(vec!["", "two-sides", "bridge", "store", "node", "client", "c3", "leader", "followers", "replicas", "sentinels"]),
        direction in select(vec!["both", "both", "to", "from"]),
        flaps: bool,
        seed in 0..1_000u64,
    ) {
        let cluster = Cluster::of(lock);
        prop_assume!(!is_unknown(&cluster, who[0]) && !is_unknown(&cluster, side));
        let is_shape = ["two-sides", "bridge"].contains(&side);
        let key = if side.is_empty() { String::new() } else { format!("{} = '{side}', ", if is_shape { "shape" } else { "from" }) };
        let kind = if flaps { "flap = { turn = '100ms'," } else { "partition = {" };
        let run = cluster.run(&format!("{kind} who = {who:?}, {key}direction = '{direction}', hold = '300ms' }}"), seed);

        let (mut near, servers) = (cluster.named(&who, &run), cluster.roles.len());
        if is_shape && near.last().is_some_and(|last| *last < servers) {
            near.extend(servers..servers + CLIENTS / 2);
        }
        let from = if is_shape || side.is_empty() { &cluster.everybody() - &near } else { cluster.named(&[side], &run) };
        let mut far = if from.is_subset(&near) { from } else { &from - &near };
        if let ("bridge", Some(&bridge)) = (side, far.range(..cluster.data).last()) {
            far.remove(&bridge);
        }
        let faces = |one, other| near.contains(&one) && far.contains(&other);
        let is_cut = |from, to| direction != "to" && faces(from, to) || direction != "from" && faces(to, from);
        for (millis, is_in_force) in [(30..100, false), (130..200, true), (230..300, !flaps), (330..400, true)] {
            cluster.assert_contact(&run, millis, |from, to| is_in_force && is_cut(from, to));
        }
    }

    #[test]
    fn a_fault_changes_no_connection_between_other_machines(
        lock in locks(),
        who in targets(),
        fault in select(vec!["kill = {", "power-cut = {", "pause = { hold = '1s',", "suspend = { hold = '1s',", "delay = { by = '1s', hold = '1s',"]),
        seed in 0..1_000u64,
    ) {
        let cluster = Cluster::of(lock);
        prop_assume!(!is_unknown(&cluster, who[0]));
        let run = cluster.run(&format!("{fault} who = {who:?} }}"), seed);
        let hit = cluster.named(&who, &run);
        cluster.assert_contact(&run, 130..400, |from, to| hit.contains(&from) || hit.contains(&to));
    }
}
