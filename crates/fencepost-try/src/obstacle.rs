//! Describes what could not be controlled in a run, and what to do about it.

use fencepost_machine::host::{UncontrolledAction, host_and_port};

/// The usual ports of servers, with their names and the options that start them.
const USUAL_PORTS: [(u16, &str, &str); 6] = [
    (26379, "Redis Sentinel", "sentinel"),
    (2379, "etcd", "etcd"),
    (2181, "ZooKeeper", "zookeeper"),
    (8500, "Consul", "consul"),
    (5432, "PostgreSQL", "postgres"),
    (3306, "MySQL", "mysql"),
];

/// The name and the option of the server that usually listens on this port; `None` for other ports.
pub(crate) fn usual_server(port: u16) -> Option<(&'static str, &'static str)> {
    USUAL_PORTS.into_iter().find(|(usual, ..)| *usual == port).map(|(_, server, option)| (server, option))
}

/// Describes something that could not be controlled, and what to do about it.
pub fn describe_trouble(who: &str, trouble: &UncontrolledAction) -> String {
    match trouble {
        UncontrolledAction::Call(call) => {
            format!("{who} uses `{call}`, whose time cannot be controlled; try `--real-time`")
        }
        UncontrolledAction::Refused(host, port) => {
            let address = host_and_port(host, *port);
            let (server, option) = usual_server(*port).unwrap_or(("Redis", "redis"));
            format!(
                "{who} wanted to connect to {address}, which is not part of this test, and was refused; if that is \
                 its {server}, type `--{option} {port}`, and start any other store with `--store COMMAND`"
            )
        }
        UncontrolledAction::UnixSocket(path) => format!(
            "{who} wanted to connect to the Unix socket {path}, and was refused; let it use TCP for the test"
        ),
        UncontrolledAction::UnknownProcess(process) => format!(
            "{process} is not one of the copies, but connected to their port, where it was refused; if it works for a copy, let \
             the copy start it, or else stop it for the test"
        ),
        UncontrolledAction::UnknownCommand(command) => format!(
            "{who} sent `{command}`, which the model of Redis does not know; install `redis-server` and try again"
        ),
        UncontrolledAction::SharedFile(path) => format!(
            "the copies share the file {path}, which is not compared, and which copies on different machines would not \
             share; if it holds neither data nor a lock, type `--ignore-file {}`",
            shlex::try_quote(path).unwrap_or_default()
        ),
        UncontrolledAction::ServerFile(path) => format!(
            "{who} lets a server write the file {path}, which is not compared; if it holds neither data nor a lock, \
             type `--ignore-file {}`",
            shlex::try_quote(path).unwrap_or_default()
        ),
        UncontrolledAction::LostOutput => format!(
            "{who} printed so much that lines were lost, so `--inside` and `--effect` may have missed some; let it print less"
        ),
    }
}
