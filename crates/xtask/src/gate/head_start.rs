//! Compiles for later steps of the gate whenever a processor is idle, as during downloads and waiting tests.
//!
//! The steps themselves then find the work done, and cargo shows them its warnings and errors again.

use crate::gate::steps::StepAction;
use crate::process::{self, BuildRuntime};
use std::path::Path;
use std::process::{Command, Stdio};

/// Runs the builds of these steps, quietly and with the lowest priority.
pub fn compile(root: &Path, steps: &[&StepAction]) {
    // Cargo locks its target folder. Other workspaces have their own, so they need not wait for this one.
    let (others, own): (Vec<_>, Vec<_>) = steps
        .iter()
        .partition(|step| matches!(step, StepAction::Cargo(_, args) if args.contains("--manifest-path")));
    std::thread::scope(|scope| {
        scope.spawn(|| compile_in_order(root, &others));
        compile_in_order(root, &own);
    });
}

fn compile_in_order(root: &Path, steps: &[&StepAction]) {
    for step in steps {
        let (runtime, args) = match step {
            StepAction::Cargo(runtime, args) if args.starts_with("test ") => {
                (*runtime, format!("{args} --no-run"))
            }
            StepAction::Cargo(runtime, args) if !args.starts_with("fmt ") => (*runtime, (*args).to_owned()),
            StepAction::OtherTests => (BuildRuntime::Madsim, super::test_list::BUILD.join(" ")),
            _ => continue,
        };
        let cargo = process::cargo(root, runtime, &Vec::from_iter(args.split(' ')));
        let mut command = Command::new("nice");
        command.args(["-n", "19"]).arg(cargo.get_program()).args(cargo.get_args()).current_dir(root);
        for (name, value) in cargo.get_envs() {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        // The step itself reports a failure.
        let _ = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status();
    }
}
