//! The data sheet of a service. It consists of plain functions, so there is one for each value that it may return.

use crate::world::TTL;
use fencepost_model::{
    Descriptor, EndReason, Features, MachineSpec, SettingKind, SettingSpec, SettingValue, Settings, Span,
};

const SETTINGS: &[SettingSpec] = &[
    SettingSpec {
        name: TTL,
        kind: SettingKind::Span { min: Span::from_millis(1), max: Span::from_secs(86_400) },
        default: || SettingValue::Span(Span::from_secs(2)),
        about: "length of a lease",
    },
    SettingSpec {
        name: "renew",
        kind: SettingKind::Span { min: Span::ZERO, max: Span::from_secs(86_400) },
        default: || SettingValue::Span(Span::ZERO),
        about: "time between a holder's calls of `extend`; 0 for none",
    },
];

const ROLES: &[(&str, &str)] =
    &[("store", "one of the servers"), ("leader", "the server that said last that it leads")];

type Of<T> = fn(&Settings) -> T;

macro_rules! for_each_count {
    ($($count:literal)*) => { [$((|_| MachineSpec::numbered("node", "store", $count), |_| $count / 2 + 1)),*] };
}

/// The machines and their majority, for one server, two servers and so on.
const SERVERS: [(Of<Vec<MachineSpec>>, Of<usize>); 9] = for_each_count!(1 2 3 4 5 6 7 8 9);

/// The parts of a data sheet for a number of servers that no setting changes. Each has the role `store`.
#[doc(hidden)]
pub struct FixedServers {
    pub machines: Of<Vec<MachineSpec>>,
    pub majority: Of<usize>,
}

impl FixedServers {
    #[track_caller]
    pub fn of(count: usize) -> FixedServers {
        assert!((1..=SERVERS.len()).contains(&count), "a service has 1 to 9 servers, not {count}");
        let (machines, majority) = SERVERS[count - 1];
        FixedServers { machines, majority }
    }
}

/// All that a user says about a service beside its code.
pub(super) struct Shape {
    pub servers: usize,
    fixed: FixedServers,
    pub has_tokens: bool,
    pub has_leader: bool,
    pub extends: bool,
    pub is_on_tokio: bool,
}

impl Shape {
    #[track_caller]
    pub fn new(servers: usize, is_on_tokio: bool) -> Shape {
        Shape {
            servers,
            fixed: FixedServers::of(servers),
            has_tokens: false,
            has_leader: false,
            extends: true,
            is_on_tokio,
        }
    }

    pub fn descriptor(&self) -> Descriptor {
        let FixedServers { machines, majority } = self.fixed;
        let may_send_datagrams = self.servers > 1 && !self.is_on_tokio;
        Descriptor {
            name: "service",
            about: "your own lock, with its own servers",
            features: if may_send_datagrams { self.features::<true>() } else { self.features::<false>() },
            settings: if self.extends { SETTINGS } else { &SETTINGS[..1] },
            roles: if self.has_leader { ROLES } else { &ROLES[..1] },
            machines,
            quorum: if self.has_leader { |_| 1 } else { majority },
            rightful_ends: &[EndReason::Released],
            ..if self.is_on_tokio { Descriptor::TOKIO_SERVICE } else { Descriptor::SERVICE }
        }
    }

    fn features<const DATAGRAMS: bool>(&self) -> Of<Features> {
        match (self.has_tokens, self.extends) {
            (false, false) => |_| features(false, false, DATAGRAMS),
            (false, true) => |_| features(false, true, DATAGRAMS),
            (true, false) => |_| features(true, false, DATAGRAMS),
            (true, true) => |_| features(true, true, DATAGRAMS),
        }
    }
}

fn features(tokens: bool, extend: bool, datagrams: bool) -> Features {
    Features { tokens, extend, datagrams, deadline: true, loss_notice: true, ..Features::default() }
}
