//! The conditions under which a lock has to serve: enough servers, and time-outs that fit the network and the lease.

use fencepost_model::property_name::{
    AVAILABLE, KEEPS_RENEWING, KEEPS_SERVING, LEASE_EXPIRES, PROGRESS, USABLE_LEASE,
};
use fencepost_model::{
    Assumption, Bound, Claim, Descriptor, Link, Plan, ProcessId, Quantity, SettingValue, Span, TcpSchedule,
};

/// The settings after which a client gives up on one request.
const REQUEST_TIMEOUTS: [&str; 2] = ["node-timeout", "command-timeout"];

/// The other settings within which an answer has to arrive.
const OTHER_TIMEOUTS: [&str; 3] = ["call-timeout", "election-timeout", "ttl"];

/// The requests of a whole call to a service with a leader: open a session, queue up, read, and take the lock.
const REQUESTS_PER_CALL: u64 = 4;

/// The number of contenders for votes that a random pause as long as one request keeps apart. With many more, their
/// attempts split the votes again and again.
const CONTENDERS_PER_REQUEST: u64 = 10;

/// The servers and times that a lock needs, as its data sheet and its settings state them.
#[derive(Clone, Debug, Default)]
pub struct Needs {
    /// Groups of servers, each with the number of them that have to work.
    pub(crate) servers: Vec<(Vec<ProcessId>, usize)>,
    /// Zero if the lock has none.
    pub(crate) lease: Span,
    /// The time that an acquire may lose on silent servers: the lease if it collects votes, else the caller's patience.
    pub(crate) longest_wait: Span,
    /// The name and the value of the time-out for one request.
    pub(crate) request_timeout: Option<(&'static str, Span)>,
    /// The shortest time-out, among those that are too short if there are any.
    pub(crate) shortest_timeout: Option<(&'static str, Span)>,
    /// The time for what that time-out covers, on a new connection, if its messages and syncs take their median times.
    /// Rare slow messages do not count, because a retry gets past them.
    pub(crate) request_time: Span,
    /// The time for a request and its answer on the slowest messages. It counts for renewals, because the retry
    /// of one may come a whole interval later.
    pub(crate) slowest_round_trip: Span,
    /// Whether all time-outs are long enough, except perhaps those that only an acquire has.
    pub(crate) renewals_fit: bool,
    pub(crate) tcp: TcpSchedule,
    /// Whether a grant waits for the streams to the replicas.
    pub(crate) awaits_replicas: bool,
    /// The smallest size that the cluster has had; `None` if all its servers have always been members.
    pub(crate) fewest_members: Option<usize>,
}

impl Needs {
    pub(crate) fn of(descriptor: &Descriptor, plan: &Plan) -> Needs {
        let setting = |name: &&'static str| match plan.variant.settings.get(name) {
            Some(SettingValue::Span(span)) => Some((*name, *span)),
            _ => None,
        };
        let level = (descriptor.features)(&plan.variant.settings).service_level.filter(|it| it.has_lease());
        let lease =
            level.map(|level| level.lease).or(setting(&"ttl").map(|(_, ttl)| ttl)).unwrap_or_default();
        let [latency, sync] = [&plan.network.latency, &plan.disk.sync].map(|it| it.quantile(u64::MAX / 2));
        let latency = latency.max(slowest_lasting_link(plan));
        // A leader has to be found, and asks its followers before it answers.
        let has_leader = descriptor.roles.iter().any(|(role, _)| *role == "leader");
        let awaits_standby = plan.variant.settings.get("replication") == Some(&"sync".into());
        let rounds = if has_leader { 3 } else { 1 + u64::from(awaits_standby) };
        // Other locks finish the attempt that they have begun, however impatient the caller is.
        let is_try_lock = plan.workload.patience == Span::ZERO;
        let patience = (has_leader && !is_try_lock).then_some(("patience", plan.workload.patience));
        // A sync waits for the one that is under way.
        let request = latency.saturating_mul(2 + 2 * rounds) + sync.saturating_mul(2 * rounds);
        let contenders: u64 = plan.clients.iter().map(|client| client.owners.len() as u64).sum();
        let needed = |name| match name {
            "retry-max" => request.saturating_mul(contenders.div_ceil(CONTENDERS_PER_REQUEST)),
            "patience" | "call-timeout" if has_leader => request.saturating_mul(REQUESTS_PER_CALL),
            _ => request,
        };
        let timeouts = REQUEST_TIMEOUTS.iter().chain(&OTHER_TIMEOUTS).filter_map(setting);
        let slowest_round_trip = plan.network.longest_latency().saturating_mul(2);
        let renewals_fit =
            timeouts.clone().all(|(name, limit)| needed(name).max(slowest_round_trip) <= limit);
        // Contenders that collect votes part only if their random pause can outlast their requests.
        let collects_votes = (descriptor.quorum)(&plan.variant.settings) > 1;
        let pause = setting(&"retry-max").filter(|(name, limit)| collects_votes && *limit < needed(*name));
        let tightest = timeouts
            .chain(patience)
            .chain(pause)
            .min_by_key(|(name, limit)| (needed(*name) <= *limit, *name == "retry-max", *limit));
        Needs {
            servers: servers(descriptor, plan),
            lease,
            longest_wait: if collects_votes { lease } else { plan.workload.patience },
            request_timeout: REQUEST_TIMEOUTS.iter().find_map(setting),
            shortest_timeout: tightest,
            request_time: tightest.map_or(request, |(name, _)| needed(name)),
            slowest_round_trip,
            renewals_fit,
            tcp: plan.tcp_schedule(),
            awaits_replicas: awaited_replicas(plan) > 0,
            fewest_members: None,
        }
    }

    /// A majority of the servers that keep the lock's data.
    pub(crate) fn majority(&self) -> usize {
        self.members() / 2 + 1
    }

    pub(crate) fn members(&self) -> usize {
        self.fewest_members.unwrap_or(self.servers.first().map_or(0, |(all, _)| all.len()))
    }

    /// Any server that fails may be one of the members, so the lock tolerates only a minority of those.
    pub(crate) fn shrink_to(&mut self, members: usize) {
        self.fewest_members = Some(members);
        if let Some((all, needed)) = self.servers.first_mut() {
            *needed = all.len() - members.saturating_sub(1) / 2;
        }
    }

    /// Whether a time-out that applies to renewals is too short: one in the settings, or a fixed one among `bounds`.
    pub(crate) fn renewals_can_time_out(&self, bounds: &[Bound]) -> bool {
        let set = self.shortest_timeout.map(|(_, timeout)| Quantity::Span(timeout));
        let mut fixed =
            bounds.iter().filter(|it| it.assumption == Assumption::TimelyAnswers && Some(it.limit) != set);
        !self.renewals_fit || fixed.any(|it| it.limit < Quantity::Span(self.request_time))
    }

    /// The claim of a lock that promises to serve during faults.
    pub(crate) fn serving_claim(&self) -> Claim {
        let bounds = vec![
            Bound {
                assumption: Assumption::ShortTimeouts,
                limit: Quantity::Span(self.lease.min(self.longest_wait)),
            },
            Bound { assumption: Assumption::SteadyFaults, limit: Quantity::Times(0) },
            Bound { assumption: Assumption::CleanFailures, limit: Quantity::Times(0) },
        ];
        Claim { property: KEEPS_SERVING, alternatives: vec![bounds] }
    }

    /// Adds the lock's time-outs as assumptions to each claim that something happens in time: the shortest in its
    /// settings, and a fixed one that its claim of `progress` states.
    pub(crate) fn assume_timely_answers(&self, claims: &mut [Claim]) {
        let assumption = Assumption::TimelyAnswers;
        let set =
            self.shortest_timeout.map(|(_, timeout)| Bound { assumption, limit: Quantity::Span(timeout) });
        let of_progress = claims.iter().filter(|it| it.property == PROGRESS).flat_map(|it| &it.alternatives);
        let fixed = of_progress.flatten().copied().find(|it| it.assumption == assumption);
        let in_time = [PROGRESS, AVAILABLE, KEEPS_SERVING, KEEPS_RENEWING, LEASE_EXPIRES, USABLE_LEASE];
        for claim in claims.iter_mut().filter(|claim| in_time.contains(&claim.property)) {
            for alternative in &mut claim.alternatives {
                alternative.retain(|it| Some(*it) != fixed);
                // The first excess is reported. This one says less than a lock's own assumptions, and more than the usual ones.
                let place = alternative.iter().position(|it| it.assumption == Assumption::ShortTimeouts);
                let place = place.unwrap_or(alternative.len());
                alternative.splice(place..place, set.into_iter().chain(fixed));
            }
        }
    }
}

/// The longest latency that a link to or from a server keeps until the end of the run. No retry gets past that.
fn slowest_lasting_link(plan: &Plan) -> Span {
    let is_server = |name: &String| {
        let mut machines = plan.machines.iter();
        machines.any(|it| it.name == *name && !matches!(it.role.as_str(), "client" | "resource"))
    };
    let links = &plan.network.links;
    let is_replaced = |link: &Link| {
        links.iter().any(|it| (&it.from, &it.to) == (&link.from, &link.to) && it.since > link.since)
    };
    let of_servers = links.iter().filter(|link| is_server(&link.from) || is_server(&link.to));
    of_servers.filter(|link| !is_replaced(link)).map(|link| link.latency).max().unwrap_or_default()
}

/// A lock that counts votes needs its quorum. Any other needs a majority of the servers that keep its data, or one
/// of a primary and its standby, and the replicas that it waits for. Both need a majority of each other role, such as sentinels.
fn servers(descriptor: &Descriptor, plan: &Plan) -> Vec<(Vec<ProcessId>, usize)> {
    let with_role = |role: &str| {
        let all = (0..).map(ProcessId).zip(&plan.machines);
        Vec::from_iter(all.filter(|(_, machine)| machine.role == role).map(|(process, _)| process))
    };
    let majority = |group: Vec<ProcessId>| {
        let count = group.len() / 2 + 1;
        (group, count)
    };
    let data: Vec<ProcessId> = plan.data_servers().map(|index| ProcessId(index as u32)).collect();
    let mut main = match ((descriptor.quorum)(&plan.variant.settings), plan.machines.first()) {
        (quorum @ 2.., Some(first)) => (with_role(&first.role), quorum),
        _ if data.len() == 2 && with_role("replica").len() == 1 => (data, 1),
        _ => majority(data),
    };
    main.1 = main.1.max(1 + awaited_replicas(plan));
    let others = descriptor.roles.iter().skip(1).filter(|(role, _)| *role != "replica");
    let all = [main].into_iter().chain(others.map(|(role, _)| majority(with_role(role))));
    all.filter(|(group, _)| !group.is_empty()).collect()
}

fn awaited_replicas(plan: &Plan) -> usize {
    match plan.variant.settings.get("wait") {
        Some(SettingValue::Number(replicas)) => *replicas as usize,
        _ => 0,
    }
}
