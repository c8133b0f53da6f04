//! `fencepost new workflow try`: writes a workflow that installs a project and its servers, and tests it.

use super::super::github_runner::install_step;
use super::super::sweep::part_numbers;
use super::super::{CreatedFiles, try_program};
use crate::command::try_program::TryArgs;
use fencepost_inputs::proposal::{KnownServer, Language, SERVERS, TryProposal};
use fencepost_sweep::Refused;
use std::path::Path;

/// The servers that a program gets by connecting to them. All are installed if the project names none.
const ON_DEMAND: [&str; 3] = ["redis", "postgres", "mysql"];

pub(super) fn write(
    path: &Path,
    binary: Option<&str>,
    parts: Option<u64>,
    program: &[String],
    created: &mut CreatedFiles,
) -> Result<(), Refused> {
    let (file, proposal) = (Path::new(try_program::FILE), TryProposal::of(Path::new(".")));
    let mut keys: Vec<String> = proposal.servers.iter().map(|found| found.value.0.key.to_owned()).collect();
    if file.exists() {
        let args = TryArgs { file: Some(file.to_owned()), ..TryArgs::default() }.with_file()?;
        keys.extend(args.options.set().into_iter().map(|(key, _)| key));
    } else if program.is_empty() {
        let help = "write try.toml with `fencepost new try` first, or type the program as you start it by hand: \
                    `fencepost new workflow try -- python worker.py`";
        return Err(Refused::bad("the workflow needs a program to test", help));
    }
    let template = match parts {
        Some(parts) => include_str!("try_parts.yml")
            .replace("{{numbers}}", &part_numbers(parts, true)?)
            .replace("{{parts}}", &parts.to_string()),
        None => include_str!("try.yml").to_owned(),
    };
    let setup = server_step(&keys, created) + &project_steps(&proposal);
    let text = super::with_triggers(&template)
        .replace("{{setup}}\n", &setup)
        .replace("{{install}}\n", &install_step(binary, created)?);
    created.write(path, text)?;
    if file.exists() {
        created.keep(file);
        if !program.is_empty() {
            let note = "The workflow runs try.toml, and not the program that you typed. For a second check, write \
                        `fencepost new try --out FILE -- PROGRAM`, and add a step for that file.";
            created.note(note.to_owned());
        }
        return Ok(());
    }
    try_program::write(file, program, &proposal, created)
}

/// The step that installs Redis, and the servers that are among these keys of a try file.
fn server_step(keys: &[String], created: &mut CreatedFiles) -> String {
    let is_named = |server: &KnownServer| keys.iter().any(|key| key == server.key);
    let usual = if SERVERS.iter().any(is_named) { &ON_DEMAND[..1] } else { &ON_DEMAND[..] };
    let mut packages = Vec::new();
    for server in SERVERS.iter().filter(|server| is_named(server) || usual.contains(&server.key)) {
        match server.package {
            Some(package) => packages.push(package),
            None => created
                .note(format!("Ubuntu has no package for {}: add a step that installs it.", server.key)),
        }
    }
    format!(
        "      - name: Install the servers
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends {}
          # Ubuntu restricts the namespaces that keep each run's files private.
          sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
",
        packages.join(" ")
    )
}

/// The steps that install and build the project.
fn project_steps(proposal: &TryProposal) -> String {
    let lines = |lines: Vec<&str>| lines.iter().map(|line| format!("          {line}\n")).collect::<String>();
    let action = |Language { action, inputs, .. }: &Language| {
        format!(
            "      - uses: {action}\n        with:\n{}",
            lines(inputs.iter().map(String::as_str).collect())
        )
    };
    let installs = proposal.languages.iter().flat_map(|language| language.install).copied();
    let run = match lines(installs.chain(proposal.build.iter().map(String::as_str)).collect()) {
        script if script.is_empty() => "      # Add here the steps that install your program.\n".to_owned(),
        script => format!("      - name: Install the project\n        run: |\n{script}"),
    };
    proposal.languages.iter().map(action).collect::<String>() + &run
}
