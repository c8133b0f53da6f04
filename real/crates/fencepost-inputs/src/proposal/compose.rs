//! Reads a Compose file: its servers, and the processes and private folders of the application.

use super::processes::{self, Role, in_folder, is_migration};
use super::{KnownServer, ProjectFiles, Proposed, TryProposal, command};
use fencepost_sweep::store::quoted;
use std::path::{Component, Path};
use yaml_rust2::{Yaml, YamlLoader};

const FILES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];
const WEB_NAMES: [&str; 5] = ["web", "api", "app", "backend", "server"];
/// Folders that get a volume only so that a mounted project does not hide the image's libraries and build.
const BUILD_FOLDERS: [&str; 8] =
    ["node_modules", ".venv", "venv", "vendor", "target", "dist", "build", ".next"];

struct Service {
    name: String,
    keys: Yaml,
}

/// The name of the Compose file, and its services.
fn services(files: &mut ProjectFiles<'_>) -> Option<(&'static str, Vec<Service>)> {
    let file = files.first(&FILES)?;
    let documents = YamlLoader::load_from_str(&files.text(file)?);
    let documents = files
        .or_note(file, documents.map_err(|error| format!("line {} is not YAML", error.marker().line())))?;
    let services = documents.first().and_then(|document| document["services"].as_hash());
    let services = files.or_note(file, services.ok_or("it has no `services`"))?.iter();
    let service =
        |(name, keys): (&Yaml, &Yaml)| Service { name: scalar(name).unwrap_or_default(), keys: keys.clone() };
    Some((file, services.map(service).collect()))
}

fn scalar(value: &Yaml) -> Option<String> {
    value.as_str().map(str::to_owned).or(value.as_i64().map(|it| it.to_string()))
}

/// The items of a list, or a single value.
fn items(value: &Yaml) -> &[Yaml] {
    value.as_vec().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// The value of a key in a mapping, or in one that `<<` merges into it.
fn field<'a>(mapping: &'a Yaml, key: &str) -> Option<&'a Yaml> {
    let merged = || items(&mapping["<<"]).iter().filter(|it| it.is_hash()).find_map(|it| field(it, key));
    Some(&mapping[key]).filter(|value| !value.is_badvalue()).or_else(merged)
}

/// A relative path without `./`; `None` if it may lead out of the project.
fn inside(path: &Path) -> Option<String> {
    let parts = path.components().filter(|part| *part != Component::CurDir).map(|part| match part {
        Component::Normal(name) => name.to_str().filter(|name| !name.contains(['$', '~', ':'])),
        _ => None,
    });
    Some(parts.collect::<Option<Vec<_>>>()?.join("/"))
}

impl Service {
    fn get(&self, key: &str) -> Option<&Yaml> {
        field(&self.keys, key)
    }

    fn text(&self, key: &str) -> Option<&str> {
        self.get(key)?.as_str()
    }

    fn list(&self, key: &str) -> &[Yaml] {
        self.get(key).map_or(&[], items)
    }

    fn server(&self) -> Option<&'static KnownServer> {
        let name = self.text("image")?.rsplit('/').next()?.split([':', '@']).next()?;
        // Images such as `redis-commander` and `postgres-exporter` are tools, not servers.
        let name = name.trim_end_matches("-server").trim_end_matches("-stack");
        KnownServer::named_in(name).filter(|_| !name.contains(['-', '_']))
    }

    fn words(&self, key: &str) -> Option<Vec<String>> {
        let value = self.get(key)?;
        let listed = value.as_vec().map(|words| words.iter().filter_map(scalar).collect());
        listed.or_else(|| shlex::split(value.as_str()?))
    }

    /// Its command for a shell. An entry point is left out if it is a script that only wraps the command.
    fn line(&self) -> Option<String> {
        let (entry, command) = (self.words("entrypoint").unwrap_or_default(), self.words("command"));
        let is_wrapper =
            command.is_some() && entry.iter().any(|it| it.ends_with(".sh") || it.contains("entrypoint"));
        let words = [if is_wrapper { Vec::new() } else { entry }, command.unwrap_or_default()].concat();
        Some(match &words[..] {
            [] => return None,
            [shell, option, script] if shell.ends_with("sh") && option == "-c" => script.replace("$$", "$"),
            words if words.iter().any(|word| word.contains('$')) => words.join(" "),
            words => words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" "),
        })
    }

    fn role(&self, all: &[Service]) -> Role {
        let is_awaited = |other: &Service| {
            let condition =
                other.get("depends_on").and_then(|it| it[self.name.as_str()]["condition"].as_str());
            condition == Some("service_completed_successfully")
        };
        match Role::of(&self.name, &self.line().unwrap_or_default()) {
            _ if all.iter().any(is_awaited) => Role::Preparation,
            // A service with a profile does not start with the others.
            Role::Worker | Role::Scheduler if self.get("profiles").is_some() => Role::Tool,
            role => role,
        }
    }

    fn has_port(&self) -> bool {
        self.get("ports").or(self.get("expose")).is_some()
    }

    fn depends_on(&self, other: &Service) -> bool {
        let is_named = |it: &Yaml| it.as_str() == Some(&other.name) || !it[other.name.as_str()].is_badvalue();
        self.list("depends_on").iter().any(is_named)
    }

    /// The folder of the project that its image is built from; `None` if the image is not the application's.
    fn folder(&self, all: &[Service]) -> Option<String> {
        let has_its_image =
            |other: &&Service| self.text("image").is_some_and(|it| other.text("image") == Some(it));
        let twins = || all.iter().filter(has_its_image);
        match self.get("build").or_else(|| twins().find_map(|twin| twin.get("build"))) {
            _ if self.server().is_some() => None,
            Some(build) => inside(Path::new(build.as_str().or(build["context"].as_str()).unwrap_or("."))),
            // An application that is built elsewhere shows as one image that runs with several commands.
            None if all.iter().all(|it| it.get("build").is_none()) && twins().count() > 1 => {
                Some(String::new())
            }
            None => None,
        }
    }

    /// Each mount with its source, if it has one, and its path in the container.
    fn mounts(&self) -> Vec<(Option<&str>, &str)> {
        let volumes = self.list("volumes").iter().filter_map(|volume| match volume.as_str() {
            Some(short) => match short.split(':').collect::<Vec<_>>()[..] {
                [source, target, ..] if target.starts_with('/') => Some((Some(source), target)),
                [target, ..] => Some((None, target)),
                [] => None,
            },
            None => Some((volume["source"].as_str(), volume["target"].as_str()?)),
        });
        let in_memory =
            self.list("tmpfs").iter().filter_map(|it| Some((None, it.as_str()?.split(':').next()?)));
        volumes.chain(in_memory).collect()
    }

    /// The paths in the project at which each of its containers has a volume of its own.
    fn own_folders(&self, files: &mut ProjectFiles<'_>, folder: &str) -> Vec<String> {
        let dockerfile =
            self.get("build").and_then(|build| build["dockerfile"].as_str()).unwrap_or("Dockerfile");
        let dockerfile = inside(&Path::new(folder).join(dockerfile)).and_then(|file| files.text(&file));
        let mut built_in =
            dockerfile.iter().flat_map(|text| text.lines()).filter_map(|it| it.strip_prefix("WORKDIR "));
        let working = self.text("working_dir").or(built_in.next_back()).map(|path| (folder, path.trim()));
        let mounts = self.mounts();
        let bound = mounts
            .iter()
            .filter_map(|(source, target)| Some((source.filter(|it| it.starts_with('.'))?, *target)));
        let mut roots: Vec<(&str, &str)> =
            bound.chain(working).filter(|(_, target)| *target != "/").collect();
        roots.sort_by_key(|(_, target)| std::cmp::Reverse(target.len()));
        let in_project = |path: &str| {
            let below = |(source, target): &(&str, &str)| {
                Some(Path::new(source).join(Path::new(path).strip_prefix(target).ok()?))
            };
            inside(&roots.iter().find_map(below)?)
        };
        let paths =
            mounts.iter().filter(|(source, _)| source.is_none()).filter_map(|(_, path)| in_project(path));
        paths
            .filter(|path| !path.is_empty() && !path.split('/').any(|part| BUILD_FOLDERS.contains(&part)))
            .collect()
    }
}

pub(super) fn servers(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    let Some((file, services)) = services(files) else { return };
    for service in &services {
        let Some(server) = service.server() else { continue };
        let port = service.list("ports").iter().find_map(|port| published(port, server.port));
        proposal.add_server(file, server, port);
    }
}

/// The port of the host that an entry of `ports` maps to `target`; `None` if it maps another one.
fn published(entry: &Yaml, target: u16) -> Option<u16> {
    let mapping = scalar(entry)
        .or_else(|| Some(format!("{}:{}", scalar(&entry["published"])?, scalar(&entry["target"])?)))?;
    let host = mapping.trim_end_matches("/tcp").strip_suffix(&format!(":{target}"))?;
    // The port may be the default of a variable: `${DB_PORT:-5433}`.
    host.trim_end_matches('}').rsplit([':', '-']).next()?.parse().ok()
}

/// Proposes the web service and the processes beside it, unless a Procfile has described the application.
pub(super) fn application(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    let Some((file, all)) = services(files).filter(|_| proposal.is_service.is_none()) else { return };
    let own = || all.iter().filter_map(|service| Some((service, service.folder(&all)?)));
    let is_web = |service: &Service| {
        let has_web_name = WEB_NAMES.contains(&service.name.as_str());
        // Behind a proxy, the web service needs no port.
        let is_behind = has_web_name && all.iter().any(|other| other.has_port() && other.depends_on(service));
        (service.has_port() || is_behind) && service.role(&all) == Role::Worker
    };
    let rank = |(service, _): &(&Service, String)| {
        let has_data = all.iter().any(|other| other.server().is_some() && service.depends_on(other));
        (processes::is_queue_worker(&service.name), !has_data, !WEB_NAMES.contains(&service.name.as_str()))
    };
    let Some((web, folder)) = own().filter(|(service, _)| is_web(service)).min_by_key(rank) else { return };
    proposal.is_service = Some(true);

    let mut steps = Vec::new();
    for (service, folder) in own().filter(|(service, _)| service.name != web.name) {
        let (name, role) = (service.name.as_str(), service.role(&all));
        match service.line() {
            _ if role == Role::Worker && service.has_port() && !processes::is_queue_worker(name) => {
                processes::leave_out(files, file, name, "it is another service with a port");
            }
            None => processes::leave_out(files, file, name, "its command is in its image"),
            Some(line) if needs_container(&line) => {
                processes::leave_out(files, file, name, "its command needs the container");
            }
            Some(line)
                if role == Role::Preparation
                    && (service.get("profiles").is_none() || is_migration(&line)) =>
            {
                steps.extend(command::copy(files, file, &line).map(|line| in_folder(&folder, &line)));
            }
            Some(line) => processes::add(files, proposal, file, (name, role), &in_folder(&folder, &line)),
        }
    }
    let earlier = proposal.before.take();
    if let Some(line) = web.line().filter(|line| !needs_container(line) && !is_for_development(line)) {
        processes::start(files, proposal, file, &folder, &line);
    }
    steps.splice(..0, proposal.before.take().map(|found| found.value).filter(|it| !steps.contains(it)));
    steps.sort_by_key(|step| !is_migration(step));
    proposal.before = earlier;
    if !steps.is_empty() {
        let is_alone = steps.len() == 1;
        let enclosed =
            |step: String| if step.starts_with("cd ") && !is_alone { format!("({step})") } else { step };
        proposal.prepare_with(file, &steps.into_iter().map(enclosed).collect::<Vec<_>>().join(" && "));
    }
    let folders = web.own_folders(files, &folder).into_iter();
    proposal.own_folders.extend(folders.map(|value| Proposed { value, file: file.to_owned() }));
}

/// Whether a command runs a file of the image, or waits for a host that only Compose knows.
fn needs_container(line: &str) -> bool {
    let is_in_image =
        |word: &str| word.starts_with('/') && !word.starts_with("/bin/") && !word.starts_with("/usr/bin/");
    line.split("&&").any(|part| part.split_whitespace().take(2).any(is_in_image))
        || ["wait-for", "dockerize"].iter().any(|tool| line.contains(tool))
}

/// Whether a command restarts the service when files change. The project's manifest usually has a better one.
fn is_for_development(line: &str) -> bool {
    line.split([' ', ':']).any(|word| ["dev", "nodemon", "air", "watch", "--watch"].contains(&word))
}

/// Proposes what is still missing from the services that are built from the project, first of those with a port.
pub(super) fn commands(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    let Some((file, mut services)) = services(files) else { return };
    services.retain(|service| service.get("build").is_some() && service.get("command").is_some());
    services.sort_by_key(|service| !service.has_port());
    for (service, line) in services.iter().filter_map(|service| Some((service, service.line()?))) {
        if is_migration(line.rsplit("&&").next().unwrap_or_default()) {
            if let Some(line) = proposal.before.is_none().then(|| command::copy(files, file, &line)).flatten()
            {
                proposal.prepare_with(file, &line);
            }
        } else if (proposal.program.is_none() || proposal.before.is_none())
            && (service.has_port() || proposal.is_service != Some(true))
        {
            if proposal.program.is_none() {
                proposal.is_service.get_or_insert(service.has_port());
            }
            processes::start(files, proposal, file, "", &line);
        }
    }
}
