//! Reports of `fencepost try`: for the terminal, as an HTML page, and for continuous integration.

mod ci;
mod page;
#[doc(hidden)]
pub mod parts;
mod text;

pub use fencepost_findings::words::unfinished;
pub use fencepost_findings::{StoryStep, TryFinding, TryReport};
#[doc(hidden)]
pub use fencepost_findings::{
    activity, causes, facts, faults, figures, jobs, obstacles, races, searched, troubles, words,
};

pub use ci::{annotations, junit};
pub use page::page;
pub use text::{finding_text, hint, margin_note, setup_text, summary};

/// The finding in one line, with its race.
fn title(finding: &TryFinding) -> String {
    finding.race.as_ref().map_or_else(|| finding.what.clone(), |race| format!("{race}: {}", finding.what))
}

/// The notes about roles, addresses and files, each with its label.
fn touched(report: &TryReport) -> impl Iterator<Item = (&'static str, String)> {
    const MAX_NAMED: usize = 8;
    let role = |it: &facts::RoleOf| {
        let evidence = match it.evidence {
            facts::Evidence::Said => "as you said",
            facts::Evidence::Seen => "seen",
            facts::Evidence::Guessed => "guessed",
        };
        format!("{} = {} ({evidence})", it.name, it.role.word())
    };
    let roles: Vec<String> = report.roles.iter().map(role).collect();
    let notes = [
        ("Roles", &roles, "`--role` sets one"),
        ("Outside", &report.contacts, "answered or refused by the test"),
        ("Files", &report.files, "changed, and not compared"),
    ];
    let notes = notes.into_iter().filter(|(_, names, _)| !names.is_empty()).map(|(label, names, fate)| {
        let (named, others) = names.split_at(names.len().min(MAX_NAMED));
        let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
        (label, format!("{}{more}: {fate}", named.join(", ")))
    });
    notes.collect::<Vec<_>>().into_iter()
}
