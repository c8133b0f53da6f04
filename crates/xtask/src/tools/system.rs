//! Installs Debian packages for the whole system.

use crate::process;
use std::io::{self, BufRead, IsTerminal};
use std::process::Command;

/// Installs the packages with `CI=true`, or after a yes. Does nothing on a system without apt.
pub fn install(packages: &str) -> io::Result<()> {
    let sudo =
        if process::output_of(Command::new("id").arg("-u")).is_ok_and(|id| id == "0") { "" } else { "sudo " };
    let apt = format!("{sudo}env DEBIAN_FRONTEND=noninteractive apt-get");
    let keyboard = (io::stdin().is_terminal() && io::stderr().is_terminal()).then(|| io::stdin().lock());
    if packages.is_empty()
        || !process::succeeds("apt-get", &["--version"])
        || !(process::is_ci() || agrees(&format!("{sudo}apt-get install {packages}"), keyboard))
    {
        return Ok(());
    }
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &format!("{apt} update; {apt} install --yes --no-install-recommends {packages}")]);
    process::run(shell)
}

fn agrees(command: &str, keyboard: Option<impl BufRead>) -> bool {
    let Some(keyboard) = keyboard else { return false };
    eprint!("Some tools are missing. Run `{command}`? It changes your system, and may start servers. [y/N] ");
    let answer = keyboard.lines().next().and_then(Result::ok).unwrap_or_default();
    ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_yes_changes_the_system() {
        let agrees = |typed: Option<&str>| agrees("apt-get", typed.map(str::as_bytes));
        assert!([Some("y\n"), Some(" Yes\r\n")].into_iter().all(agrees));
        assert!(![None, Some(""), Some("\ny\n"), Some("n\n"), Some("you decide\n")].into_iter().any(agrees));
    }
}
