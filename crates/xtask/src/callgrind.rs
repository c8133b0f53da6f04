//! Counts the instructions of a program with callgrind. The count does not depend on the other work of the host.

use crate::process;
use crate::tools::Tools;
use std::path::Path;
use std::process::Command;
use std::{fs, io};

/// A finished run under callgrind.
pub struct CountedRun {
    pub instructions: u64,
    pub output: String,
}

/// Installs valgrind if it is missing. Returns the cure if that fails.
pub fn problem() -> Option<String> {
    Tools::find_or_install(["valgrind"].iter()).problem(&["valgrind"])
}

/// Runs the program, and keeps its profile as `target/callgrind/NAME.out`.
/// Only the instructions inside `function` count, or all if it is `None`.
pub fn count(root: &Path, name: &str, program: &Command, function: Option<&str>) -> io::Result<CountedRun> {
    println!("callgrind {name}");
    let profiles = process::target(root).join("callgrind");
    fs::create_dir_all(&profiles)?;
    let profile = profiles.join(name.replace('/', "-")).with_extension("out");
    let mut valgrind = Command::new("valgrind");
    valgrind.arg("--tool=callgrind").arg(format!("--callgrind-out-file={}", profile.display()));
    valgrind.args(function.map(|function| format!("--toggle-collect={function}")));
    let run = valgrind.arg(program.get_program()).args(program.get_args()).output()?;
    let output = String::from_utf8_lossy(&run.stdout).into_owned();
    let errors = String::from_utf8_lossy(&run.stderr);
    match number_after("Collected : ", &errors) {
        Some(instructions) if run.status.success() => Ok(CountedRun { instructions, output }),
        _ => Err(io::Error::other(format!("{name} gave no count:\n{output}{errors}"))),
    }
}

/// Parses the number that follows `label` in a program's output; `None` if it is missing or zero.
pub fn number_after(label: &str, output: &str) -> Option<u64> {
    let (_, rest) = output.split_once(label)?;
    rest.split_whitespace().next()?.parse().ok().filter(|number| *number > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_read() {
        let callgrind = "==7== Events    : Ir\n==7== Collected : 14890123\n==7==\n";
        assert_eq!(number_after("Collected : ", callgrind), Some(14_890_123));
        assert_eq!(number_after("Collected : ", "==7== refused"), None);
        assert_eq!(number_after("count ", "count 0\n"), None);
    }
}
