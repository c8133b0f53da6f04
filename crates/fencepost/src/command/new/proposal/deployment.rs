//! Reads the files that describe a deployment: a Procfile, a Compose file and `.env.example`.

use super::{ProjectFiles, Proposal, Server, command};
use fencepost_explore::store::quoted;
use yaml_rust2::{Yaml, YamlLoader};

const COMPOSE_FILES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];
/// Files with examples of variables. `.env` itself is never opened.
const VARIABLE_FILES: [&str; 3] = [".env.example", ".env.sample", ".env.template"];
const MAX_NAMED_VARIABLES: usize = 8;

pub(super) fn procfile(files: &mut ProjectFiles<'_>, proposal: &mut Proposal) {
    const FILE: &str = "Procfile";
    let Some(text) = files.text(FILE) else { return };
    let lines = text.lines().map(str::trim).filter(|line| !line.starts_with('#'));
    let mut processes: Vec<(&str, &str)> =
        lines.filter_map(|line| line.split_once(':')).map(|(name, line)| (name.trim(), line)).collect();
    let release = processes.extract_if(.., |(name, _)| *name == "release").last();
    if let Some(line) = release.and_then(|(_, line)| command::copy(files, FILE, line)) {
        proposal.prepare_with(FILE, &line);
    }
    if let Some((_, line)) = processes.iter().find(|(name, _)| *name == "web").or(processes.first()) {
        start_line(files, proposal, FILE, line);
    }
}

/// Proposes a start command. In `A && B`, the part `A` becomes the preparation if it is a migration.
fn start_line(files: &mut ProjectFiles<'_>, proposal: &mut Proposal, file: &str, line: &str) {
    let Some(line) = command::copy(files, file, line) else { return };
    let is_split = |(head, _): &(&str, &str)| {
        is_migration(head) && shlex::split(head).is_some_and(|words| words.iter().all(|word| word != "cd"))
    };
    let split = line.rsplit_once("&&").filter(is_split);
    if let Some((migration, _)) = split {
        proposal.prepare_with(file, migration.trim());
    }
    proposal.start_with(file, &command::words(split.map_or(&*line, |(_, start)| start.trim())));
}

fn is_migration(command: &str) -> bool {
    ["migrat", "alembic", "db upgrade"].iter().any(|word| command.contains(word))
}

/// Takes the kinds and ports of servers from the values, and nothing else.
pub(super) fn example_variables(files: &mut ProjectFiles<'_>, proposal: &mut Proposal) {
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
                (Server::named_in(scheme), address.and_then(|it| it.rsplit_once(':')).map(|(_, port)| port))
            }
            None => (Server::named_in(name).filter(|_| name.ends_with("PORT")), Some(value)),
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

/// The name of the Compose file, and its services.
fn compose_services(files: &mut ProjectFiles<'_>) -> Option<(&'static str, Vec<Yaml>)> {
    let file = files.first(&COMPOSE_FILES)?;
    let documents = YamlLoader::load_from_str(&files.text(file)?);
    let documents = files
        .or_note(file, documents.map_err(|error| format!("line {} is not YAML", error.marker().line())))?;
    let services = documents.first().and_then(|document| document["services"].as_hash());
    Some((file, files.or_note(file, services.ok_or("it has no `services`"))?.values().cloned().collect()))
}

/// The value of a key in a service, or in a mapping that `<<` merges into it.
fn field<'a>(service: &'a Yaml, key: &str) -> Option<&'a Yaml> {
    let merged = service["<<"].as_vec().map_or(std::slice::from_ref(&service["<<"]), Vec::as_slice);
    [service].into_iter().chain(merged).map(|mapping| &mapping[key]).find(|value| !value.is_badvalue())
}

pub(super) fn compose_servers(files: &mut ProjectFiles<'_>, proposal: &mut Proposal) {
    let Some((file, services)) = compose_services(files) else { return };
    for service in &services {
        let image = field(service, "image").and_then(Yaml::as_str).unwrap_or_default();
        let name =
            image.rsplit('/').next().and_then(|name| name.split([':', '@']).next()).unwrap_or_default();
        // Images such as `redis-commander` and `postgres-exporter` are tools, not servers.
        let name = name.trim_end_matches("-server").trim_end_matches("-stack");
        let Some(server) = Server::named_in(name).filter(|_| !name.contains(['-', '_'])) else { continue };
        let ports = field(service, "ports").and_then(Yaml::as_vec).into_iter().flatten();
        proposal.add_server(file, server, ports.filter_map(|port| published(port, server.port)).next());
    }
}

/// The port of the host that an entry of `ports` maps to `target`; `None` if it maps another one.
fn published(entry: &Yaml, target: u16) -> Option<u16> {
    let text = |value: &Yaml| value.as_str().map(str::to_owned).or(value.as_i64().map(|it| it.to_string()));
    let mapping = text(entry)
        .or_else(|| Some(format!("{}:{}", text(&entry["published"])?, text(&entry["target"])?)))?;
    let host = mapping.trim_end_matches("/tcp").strip_suffix(&format!(":{target}"))?;
    // The port may be the default of a variable: `${DB_PORT:-5433}`.
    host.trim_end_matches('}').rsplit([':', '-']).next()?.parse().ok()
}

/// Proposes the commands of the services that are built from the project, first of those with a port.
pub(super) fn compose_commands(files: &mut ProjectFiles<'_>, proposal: &mut Proposal) {
    let Some((file, mut services)) = compose_services(files) else { return };
    services.retain(|service| field(service, "build").is_some());
    services.sort_by_key(|service| field(service, "ports").is_none());
    for command in services.iter().filter_map(|service| field(service, "command")) {
        let word = |word: &Yaml| word.as_str().map(str::to_owned).or(word.as_i64().map(|it| it.to_string()));
        let listed = command.as_vec().map(|words| words.iter().filter_map(word).collect::<Vec<_>>());
        let Some(words) = listed.or_else(|| shlex::split(command.as_str()?)) else { continue };
        let line = match &words[..] {
            [shell, option, script] if shell.ends_with("sh") && option == "-c" => script.replace("$$", "$"),
            words if words.iter().any(|word| word.contains('$')) => words.join(" "),
            words => words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" "),
        };
        if is_migration(line.rsplit("&&").next().unwrap_or_default()) {
            if let Some(line) = proposal.before.is_none().then(|| command::copy(files, file, &line)).flatten()
            {
                proposal.prepare_with(file, &line);
            }
        } else if proposal.program.is_none() || proposal.before.is_none() {
            start_line(files, proposal, file, &line);
        }
    }
}
