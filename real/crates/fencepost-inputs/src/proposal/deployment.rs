//! Reads the files that describe a deployment: a Procfile and `.env.example`.

use super::processes::{self, Role};
use super::{KnownServer, ProjectFiles, TryProposal, command};

/// Files with examples of variables. `.env` itself is never opened.
const VARIABLE_FILES: [&str; 3] = [".env.example", ".env.sample", ".env.template"];
const MAX_NAMED_VARIABLES: usize = 8;

pub(super) fn procfile(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    const FILE: &str = "Procfile";
    let Some(text) = files.text(FILE) else { return };
    let lines = text.lines().map(str::trim).filter(|line| !line.starts_with('#'));
    let mut processes: Vec<(&str, &str)> =
        lines.filter_map(|line| line.split_once(':')).map(|(name, line)| (name.trim(), line)).collect();
    let release = processes.extract_if(.., |(name, _)| *name == "release").last();
    if let Some(line) = release.and_then(|(_, line)| command::copy(files, FILE, line)) {
        proposal.prepare_with(FILE, &line);
    }
    let Some((_, web)) = processes.extract_if(.., |(name, _)| *name == "web").next() else {
        if let Some((_, line)) = processes.first() {
            processes::start(files, proposal, FILE, "", line);
            proposal.is_service = Some(false);
        }
        return;
    };
    processes::start(files, proposal, FILE, "", web);
    proposal.is_service = Some(true);
    for (name, line) in processes {
        match Role::of(name, line) {
            Role::Preparation if proposal.before.is_none() && processes::is_migration(line) => {
                command::copy(files, FILE, line).inspect(|line| proposal.prepare_with(FILE, line));
            }
            role => processes::add(files, proposal, FILE, (name, role), line),
        }
    }
}

/// Takes the kinds and ports of servers from the values, and nothing else.
pub(super) fn example_variables(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    let Some(file) = files.first(&VARIABLE_FILES) else { return };
    let (text, mut names) = (files.text(file).unwrap_or_default(), Vec::new());
    for (name, value) in
        text.lines().filter_map(|line| line.trim().trim_start_matches("export ").split_once('='))
    {
        let name = name.trim();
        if name.is_empty()
            || !name.chars().all(|it| it.is_ascii_uppercase() || it.is_ascii_digit() || it == '_')
        {
            continue;
        }
        names.push(name);
        let value = value.split_whitespace().next().unwrap_or_default().trim_matches(['"', '\'']);
        let (server, port) = match value.split_once("://") {
            Some((scheme, rest)) => {
                let address = rest.rsplit('@').next().and_then(|rest| rest.split(['/', '?']).next());
                (
                    KnownServer::named_in(scheme),
                    address.and_then(|it| it.rsplit_once(':')).map(|(_, port)| port),
                )
            }
            None => (KnownServer::named_in(name).filter(|_| name.ends_with("PORT")), Some(value)),
        };
        if let Some(server) = server {
            proposal.add_server(file, server, port.and_then(|port| port.parse().ok()));
        }
    }
    if !names.is_empty() {
        let more = if names.len() > MAX_NAMED_VARIABLES { " and more" } else { "" };
        names.truncate(MAX_NAMED_VARIABLES);
        files.note(format!(
            "{file} lists {}{more}. No value was copied: set them as for a start by hand, in CI too.",
            names.join(", ")
        ));
    }
}
