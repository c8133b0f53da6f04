//! Tests real systems: a toy server with planted bugs, system files, the starter files, and the systems that ship.

mod disk;
mod earned;
mod faults;
mod files;
mod library;
mod margins;
mod presets;
mod recipes;
mod shipped;
mod verify;

use crate::support::TempProject;

/// The words of `verify` if it has found nothing, with too little effort for a pass.
const TOO_FEW_RUNS: &str = "fixed scenarios were run";

/// A project with the system `real-toy`, whose programs have this bug, and with the scenario `case`. `rest` is the end
/// of its file, which begins in the table of the variant.
fn toy(bug: &str, rest: &str) -> TempProject {
    let project = TempProject::new();
    project.write("systems/toy.py", include_str!("toy.py"));
    project.write("systems/toy.toml", system_file(bug));
    project.write(
        "scenarios/case.toml",
        format!(
            "format = 2\ntitle = 'A case'\nseeds = 1\nlength = '5s'\nprogress-bound = '15s'\nclients.count = 2\n\
             [variant.toy]\nlock = 'systems/toy.toml'\nsettings.ttl = '2s'\n{rest}\n"
        ),
    );
    project
}

fn system_file(bug: &str) -> String {
    format!(
        "format = 1\ntokens = true\nservers = 1\nleader = 'ready at'\n\
         server = 'python3 -S toy.py server {{host}} {{folder}} {bug}'\n\
         client = 'python3 -S toy.py client {{hosts}} {{folder}} {bug}'\n"
    )
}

/// The output without its line breaks.
fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
