//! Tests `fencepost try` on a whole application: sessions, workers, one process, own folders and seeding.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod databases;
mod deployment;
mod expiry;
mod sessions;

use crate::support::{CommandOutput, TempProject};
use crate::try_program::jobs::unwrapped;
use crate::try_program::stores::PYTHON;

fn project() -> TempProject {
    let project = TempProject::new();
    project.write("shop.py", include_str!("shop.py"));
    project.write("session.sh", include_str!("session.sh"));
    project
}

/// The command of the shop in this role, with these bugs.
fn shop(role_and_bugs: &str) -> String {
    format!("{} -S shop.py {role_and_bugs}", *PYTHON)
}

/// Runs `try` with these options on this program, which both are split as in a shell.
fn try_in(project: &TempProject, options: &str, program: &str) -> CommandOutput {
    let words = shlex::split(&format!("{options} -- {program}")).expect("the quotes are closed");
    unwrapped(project.command("try").args(words))
}

/// Tries the orders of the shop with these bugs.
fn try_orders(options: &str, bugs: &str) -> CommandOutput {
    try_in(&project(), &format!("--faults none {options}"), &shop(&format!("web {bugs}")))
}
