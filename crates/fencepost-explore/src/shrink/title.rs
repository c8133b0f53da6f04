//! Builds the title of a shrunk scenario from its remaining faults and their result.

use fencepost_model::{Fault, PacketFault, PlannedFault, property_name};

/// Builds a title such as "A pause and a lost write: damage done".
pub(super) fn title(faults: &[PlannedFault], property: &str) -> String {
    let all: Vec<String> = faults.iter().map(|fault| noun(&fault.what)).collect();
    let mut kinds = Vec::new();
    for (_, noun) in all.iter().enumerate().filter(|(index, noun)| !all[..*index].contains(noun)) {
        kinds.push(match all.iter().filter(|other| *other == noun).count() {
            1 => format!("a {noun}"),
            times => format!("a {noun} ({times} times)"),
        });
    }
    let mut title = if kinds.is_empty() { "no fault".to_owned() } else { kinds.join(" and ") };
    title[..1].make_ascii_uppercase();
    format!("{title}: {}", property_name::plain_description(property))
}

fn noun(fault: &Fault) -> String {
    match fault {
        Fault::Message { kind, effect: PacketFault::Delay(_), .. } => format!("late {kind}"),
        Fault::Message { kind, effect: PacketFault::Lose, .. } => format!("lost {kind}"),
        Fault::Message { kind, effect: PacketFault::Duplicate, .. } => format!("duplicated {kind}"),
        _ => fault.facts().noun.to_owned(),
    }
}
