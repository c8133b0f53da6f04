//! The data sheet of a real system.
//!
//! A [`Descriptor`] consists of plain functions, which hold no data. So each system is
//! kept in a numbered slot, for which there are functions of its own.

use crate::file::{NODE, SystemFile};
use fencepost_model::property_name::{EXCLUSIVE_EFFECT, FENCING, NO_LOST_UPDATE};
use fencepost_model::{
    Claim, ClaimContext, Descriptor, Features, Gate, MachineSpec, SettingKind, SettingSpec, SettingValue,
    Span,
};
use fencepost_sim::StatedPromises;
use std::sync::OnceLock;

pub(crate) const TTL: &str = "ttl";
pub(crate) const KEEPS_DATA: &str = "keeps-data";

const SETTINGS: &[SettingSpec] = &[
    SettingSpec {
        name: TTL,
        kind: SettingKind::Span { min: Span::from_millis(1), max: Span::from_secs(86_400) },
        default: || SettingValue::Span(Span::from_secs(10)),
        about: "length of the lease that the client is told to ask for",
    },
    SettingSpec {
        name: KEEPS_DATA,
        kind: SettingKind::Flag,
        default: || SettingValue::Flag(true),
        about: "whether a server finds its folder again after a crash; if not, it starts as at first",
    },
];

pub(crate) const MAX_SYSTEMS: usize = 32;
static SLOTS: [OnceLock<Vec<MachineSpec>>; MAX_SYSTEMS] = [const { OnceLock::new() }; MAX_SYSTEMS];

fn machines<const SLOT: usize>(_: &fencepost_model::Settings) -> Vec<MachineSpec> {
    SLOTS[SLOT].get().expect("a slot is filled before its function is handed out").clone()
}

macro_rules! functions {
    ($($slot:literal)*) => { [$(machines::<$slot>),*] };
}

/// `None` if all slots are taken.
pub(crate) fn descriptor(name: &str, file: &SystemFile, stated: &StatedPromises) -> Option<Descriptor> {
    let leak = |text: &str| &*Box::leak(Box::<str>::from(text));
    let (mut roles, mut specs) = (Vec::new(), Vec::new());
    for (prefix, group) in file.groups() {
        let role = if prefix == NODE { "store" } else { leak(&prefix) };
        roles.push((role, leak(&format!("one of the servers `{prefix}-1` and so on"))));
        specs.extend(MachineSpec::numbered(&prefix, role, *group.servers.get_ref()));
    }
    roles.extend(file.leader.as_ref().map(|_| ("leader", "the server that said last that it leads")));
    let slot = SLOTS.iter().position(|slot| *slot.get_or_init(|| specs.clone()) == specs)?;
    let functions: [fn(&_) -> _; MAX_SYSTEMS] =
        functions!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31);
    let plain = Descriptor {
        name: leak(name),
        about: leak(file.about.as_deref().unwrap_or("a real system")),
        features: |_| features(),
        settings: SETTINGS,
        roles: roles.leak(),
        machines: functions[slot],
        ..Descriptor::REAL
    };
    let with_tokens = Descriptor { features: |_| Features { tokens: true, ..features() }, ..plain };
    Some(match (file.tokens, stated.properties.iter().flatten().any(|it| *it == FENCING)) {
        (false, _) => plain,
        (true, true) => with_tokens,
        (true, false) => Descriptor { claims, ..with_tokens },
    })
}

/// What any client may tell its owner.
fn features() -> Features {
    Features { deadline: true, loss_notice: true, ..Features::default() }
}

/// Unless its file limits the promise, a system with tokens promises that they increase as long as its data are kept.
fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let claimed: &[&str] = match (context.settings.flag(KEEPS_DATA), context.gate) {
        (false, _) => &[],
        (true, Gate::Token) => &[FENCING, EXCLUSIVE_EFFECT, NO_LOST_UPDATE],
        (true, _) => &[FENCING],
    };
    claimed.iter().map(|property| Claim { property, alternatives: vec![vec![]] }).collect()
}
