//! Names the requests of a run of the lock search, and counts the rows that they change.

use crate::lock_search::log::CommandIndex;
use crate::store::ServerKind;
use fencepost_wire::mysql::skim as mysql;
use fencepost_wire::postgres::skim as postgres;
use fencepost_wire::redis::frame;
use std::collections::BTreeMap;

/// Splits a Redis request into the command's name and arguments. For other servers, returns a single element
/// that describes the request.
pub fn words(kind: ServerKind, request: &[u8]) -> Vec<Vec<u8>> {
    let text = match kind {
        ServerKind::Redis => return frame::words(request),
        ServerKind::Postgres => postgres::statements(request).pop(),
        ServerKind::Mysql => mysql::statement(request),
        ServerKind::Zookeeper => zookeeper_operation(request),
        // Clients of etcd mostly use HTTP/2, which compresses the name of the method.
        ServerKind::Etcd | ServerKind::Consul => http_request(request),
    };
    vec![text.unwrap_or_else(|| format!("a request to {}", kind.name())).into_bytes()]
}

fn http_request(request: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(request);
    let target = text.lines().next()?.strip_suffix(" HTTP/1.1")?;
    Some(target.split('=').next()?.to_owned())
}

/// Names the operation of a ZooKeeper request, which begins with its length, its id and its opcode
/// (`ZooDefs.OpCode`).
fn zookeeper_operation(request: &[u8]) -> Option<String> {
    let name = match i32::from_be_bytes(request.get(8..12)?.try_into().ok()?) {
        1 | 15 | 19 => "create",
        2 => "delete",
        3 => "exists",
        4 => "getData",
        8 | 12 => "getChildren",
        11 => "ping",
        -11 => "closeSession",
        _ => return None,
    };
    Some(name.to_owned())
}

/// Matches the answers of a database to the statements of one connection.
#[derive(Debug, Default)]
pub struct SqlSession {
    /// The texts of prepared statements, by name.
    prepared: BTreeMap<String, String>,
    running: Option<(CommandIndex, String)>,
}

impl SqlSession {
    pub fn sent(&mut self, kind: ServerKind, command: CommandIndex, request: &[u8]) {
        let statement = match kind {
            ServerKind::Postgres => postgres::executed(request, &mut self.prepared).join("; "),
            ServerKind::Mysql => mysql::executed(request).unwrap_or_default(),
            _ => return,
        };
        if !statement.is_empty() {
            self.running = Some((command, statement));
        }
    }

    /// Matches a database reply to the pending statement. Returns its command id, its SQL and the number of
    /// changed rows, or `None` if the reply completes no statement.
    pub fn answered(&mut self, kind: ServerKind, answer: &[u8]) -> Option<(CommandIndex, String, u64)> {
        let (changed, is_over) = match kind {
            ServerKind::Mysql => (mysql::changed_rows(answer), true),
            _ => (postgres::changed_rows(answer), postgres::is_complete(answer)),
        };
        let (command, statement) = self.running.take_if(|_| is_over || changed > 0)?;
        Some((command, statement, changed))
    }
}
