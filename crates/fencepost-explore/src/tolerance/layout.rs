//! Gives each kind of link a speed of its own. The worst network is neither fast nor slow: it holds up the holder once its
//! lease has begun, and nobody else.

use crate::axis::server_machines;
use fencepost_model::{Link, Plan, Span};

/// The latency of a rival that splits the votes, in millionths of the longest.
const RACER_LATENCY: u64 = 950_000;
/// That rival is slow for as long as this many messages take: a handshake, a request and its undoing.
const RACE_MESSAGES: u64 = 6;
/// Other rivals are far from some servers only until the holder has the lock: for two rounds on new connections.
const GRANT_MESSAGES: u64 = 10;

/// The servers to which a kind of link is fast. They are the first ones of the plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Near {
    None,
    One,
    Majority,
    All,
}

/// The links that are fast. All others have the longest latency. The holder is the first client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Layout {
    /// From the holder to the servers.
    requests: Near,
    /// From the servers to the holder.
    answers: Near,
    /// Between the other clients and the servers, until the holder has the lock.
    rivals: Near,
    is_data_near_holder: bool,
    are_servers_near_each_other: bool,
    /// Whether the first of several rivals is nearly as slow as the holder's slow links. It then loses the holder's near
    /// servers, and wins the others.
    pub splits_votes: bool,
}

impl Layout {
    /// The holder learns late of its lease, and takes long to use it.
    const LATE_ANSWERS: Layout = Layout {
        requests: Near::All,
        answers: Near::None,
        rivals: Near::All,
        is_data_near_holder: false,
        are_servers_near_each_other: true,
        splits_votes: false,
    };
    /// A majority grants the lease at once. So the holder gets it despite a short time-out, but may wait for the others.
    const LATE_MINORITY: Layout =
        Layout { requests: Near::Majority, answers: Near::Majority, ..Layout::LATE_ANSWERS };
    /// The same, but a rival takes the other servers first. So the holder has a bare majority.
    const BARE_MAJORITY: Layout = Layout { splits_votes: true, ..Layout::LATE_MINORITY };
    /// A rival can see the lease on one server before the holder's request has reached the others.
    pub const LATE_REQUESTS: Layout =
        Layout { requests: Near::One, rivals: Near::Majority, ..Layout::LATE_ANSWERS };

    /// The layouts that are enumerated. The attack draws all others.
    pub const CORNERS: [Layout; 4] =
        [Layout::LATE_ANSWERS, Layout::LATE_MINORITY, Layout::BARE_MAJORITY, Layout::LATE_REQUESTS];

    /// The layouts that a network may turn to while the lock is held. They can be too slow for a lock to grant anything.
    pub const ONCE_HELD: [Layout; 2] =
        [Layout::LATE_ANSWERS, Layout { requests: Near::None, ..Layout::LATE_ANSWERS }];

    /// Any layout. Each of its fields takes other bits of the number.
    pub fn of_bits(bits: u64) -> Layout {
        let near =
            |shift: u32| [Near::None, Near::One, Near::Majority, Near::All][(bits >> shift & 3) as usize];
        Layout {
            requests: near(0),
            answers: near(2),
            rivals: near(4),
            is_data_near_holder: bits >> 6 & 1 == 1,
            are_servers_near_each_other: bits >> 7 & 1 == 1,
            splits_votes: bits >> 8 & 1 == 1,
        }
    }

    /// The servers whose disks are slow. They are far from the rivals, so only the holder may have to wait for them.
    pub fn slow_disks(self, plan: &Plan) -> Vec<String> {
        let servers = Vec::from_iter(server_machines(plan).map(str::to_owned));
        servers[self.rivals.count(servers.len()).min(servers.len())..].to_vec()
    }

    /// The links of this plan that are slower than `fastest`. `latency` is the longest.
    pub fn slow_links(self, plan: &Plan, fastest: Span, latency: Span) -> Vec<Link> {
        let servers = Vec::from_iter(server_machines(plan));
        let far = |near: Near| servers.iter().copied().skip(near.count(servers.len()));
        let (holder, rivals) = plan.clients.split_first().expect("a plan has a client");
        let holder = holder.name.as_str();
        let (racers, rivals) = rivals.split_at(usize::from(self.splits_votes && rivals.len() > 1));
        let mut pairs = Vec::from_iter(far(self.requests).map(|server| (holder, server)));
        pairs.extend(far(self.answers).map(|server| (server, holder)));
        if !self.is_data_near_holder {
            let sites = plan.machines.iter().filter(|it| it.role == "resource").map(|it| it.name.as_str());
            pairs.extend(sites.flat_map(|site| [(holder, site), (site, holder)]));
        }
        if !self.are_servers_near_each_other {
            let all = servers.iter().flat_map(|from| servers.iter().map(move |to| (*from, *to)));
            pairs.extend(all.filter(|(from, to)| from != to));
        }
        let mut all = links(pairs, latency, None);
        let mut slow_at_first = |client: &str, near: Near, slow: Span, messages: u64| {
            let pairs = Vec::from_iter(far(near).flat_map(|server| [(client, server), (server, client)]));
            all.extend(links(pairs.clone(), slow, None));
            all.extend(links(pairs, fastest, Some(latency.saturating_mul(messages))));
        };
        for rival in rivals {
            slow_at_first(&rival.name, self.rivals, latency, GRANT_MESSAGES);
        }
        for racer in racers {
            slow_at_first(&racer.name, Near::None, latency.millionths(RACER_LATENCY), RACE_MESSAGES);
        }
        all
    }
}

fn links(pairs: Vec<(&str, &str)>, latency: Span, since: Option<Span>) -> Vec<Link> {
    let link = |(from, to): (&str, &str)| Link { from: from.to_owned(), to: to.to_owned(), latency, since };
    pairs.into_iter().map(link).collect()
}

impl Near {
    fn count(self, servers: usize) -> usize {
        match self {
            Near::None => 0,
            Near::One => 1,
            Near::Majority => servers / 2 + 1,
            Near::All => servers,
        }
    }
}
