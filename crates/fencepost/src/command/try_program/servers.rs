//! Chooses the servers of a test from its options.

use super::options::{Options, Server};
use fencepost_sweep::Refused;
use fencepost_try::database::DatabaseRoute;
use fencepost_try::setup::Setup;
use fencepost_try::store::{Replication, ServerKind};
use percent_encoding::percent_decode_str;

/// Adds the servers to a setup. Fails if one is not installed, or if the options contradict each other.
pub(super) fn choose(setup: &mut Setup, options: &Options, is_example: bool) -> Result<(), Refused> {
    if !options.redis.is_empty() {
        setup.servers = options.redis.iter().map(|port| (ServerKind::Redis, *port)).collect();
    }
    // List the databases last, because a lock that is not in Redis is assumed to be in the first server
    // listed.
    let others = [
        (ServerKind::Etcd, options.etcd),
        (ServerKind::Zookeeper, options.zookeeper),
        (ServerKind::Consul, options.consul),
        (ServerKind::Mysql, options.mysql),
    ];
    setup.servers.extend(others.into_iter().filter_map(|(kind, port)| Some((kind, port?))));
    for text in &options.postgres {
        match text.parse() {
            Ok(port) => setup.servers.push((ServerKind::Postgres, port)),
            Err(_) => setup.databases.push(database(text)?),
        }
    }
    let sentinel = options.sentinel.as_deref().map(sentinel).transpose()?;
    setup.replication = sentinel.or(options.replica.then_some(Replication::Managed));
    setup.uses_model = match options.server {
        Some(server) => server == Server::Model,
        None => setup.replication.is_none() && (is_example || ServerKind::Redis.installed().is_err()),
    };
    check(setup, options)
}

fn check(setup: &Setup, options: &Options) -> Result<(), Refused> {
    let mut ports = setup.ports();
    ports.sort_unstable();
    if let Some(pair) = ports.windows(2).find(|pair| pair[0] == pair[1]) {
        return Err(Refused::bad(
            format!("two servers would be behind port {}", pair[0]),
            "give each its own port",
        ));
    }
    if setup.uses_model && setup.replication.is_some() {
        return Err(Refused::bad("the model of Redis has no replica", "leave out `--server model`"));
    }
    if options.real_time && (ports.len() > 1 || options.replica) {
        let help =
            "leave out the other servers; with `--allow network`, the program reaches its database by itself";
        return Err(Refused::bad("in real time, a test has a single Redis server", help));
    }
    for (kind, _) in setup.servers.iter().filter(|(kind, _)| *kind != ServerKind::Redis || !setup.uses_model)
    {
        kind.installed()
            .map_err(|error| Refused::bad(format!("{} is not installed", kind.name()), error.to_string()))?;
    }
    Ok(())
}

fn sentinel(text: &str) -> Result<Replication, Refused> {
    let (port, name) = text.split_once('=').unwrap_or((text, "mymaster"));
    let port = port.parse().ok().filter(|_| !name.is_empty() && !name.contains(char::is_whitespace));
    let wrong =
        || Refused::bad(format!("`{text}` does not name a sentinel"), "type `--sentinel 26379=mymaster`");
    Ok(Replication::Sentinel { port: port.ok_or_else(wrong)?, name: name.to_owned() })
}

/// Parses `5432=postgres://user@localhost:5433/test`. The user is not used, because the program logs in
/// with its own user and password.
fn database(text: &str) -> Result<DatabaseRoute, Refused> {
    let wrong = || {
        Refused::bad(
            format!("`{text}` does not name a database"),
            "type `--postgres 5432=postgres://localhost:5433/test`",
        )
    };
    let (port, url) = text.split_once('=').ok_or_else(wrong)?;
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let address = rest.split(['/', '?']).next().unwrap_or_default();
    let address = address.rsplit_once('@').map_or(address, |(_, address)| address);
    let has_port = address.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    let address = if has_port { address.to_owned() } else { format!("{address}:5432") };
    if address.starts_with(':') {
        return Err(wrong());
    }
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    let name =
        query.split('&').find_map(|it| it.strip_prefix("dbname=")).or(path.split_once('/').map(|it| it.1));
    let name =
        name.filter(|name| !name.is_empty()).map(|name| percent_decode_str(name).decode_utf8_lossy().into());
    Ok(DatabaseRoute { port: port.parse().map_err(|_| wrong())?, address, name })
}
