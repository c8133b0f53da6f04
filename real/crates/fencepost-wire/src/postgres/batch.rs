//! The messages of one request, the answers that they will get, and the rewrites that inject faults.

use super::message::encode;
use crate::sql::Analysis;
use bytes::BytesMut;
use postgres_protocol::message::frontend;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

/// A portal that does not exist. Using it causes a real error, which is then rewritten.
pub(super) const MISSING_PORTAL: &str = "fencepost_injected";

/// The name of added statements and their portals. A Query would destroy the program's unnamed statement.
const HIDDEN: &str = "fencepost_hidden";

/// A prepared statement. The server's descriptions complete it.
#[derive(Debug, Default)]
pub(super) struct Prepared {
    /// `None` if no Parse message for it was seen.
    pub sql: Option<String>,
    pub parameter_types: Vec<u32>,
    /// The names and types of the result.
    pub columns: Vec<(String, u32)>,
}

pub(super) type SharedPrepared = Rc<RefCell<Prepared>>;

#[derive(Clone, Debug, Default)]
pub(super) struct Execution {
    pub analysis: Analysis,
    pub prepared: SharedPrepared,
    pub result_formats: Vec<u16>,
    /// The offset of the Execute message in the request.
    pub offset: usize,
}

/// An answer that the server owes.
#[derive(Debug)]
pub(super) enum Step {
    /// ParseComplete, BindComplete or CloseComplete.
    Acknowledge,
    Describe(SharedPrepared),
    Execute(Box<Execution>),
    /// One answer to an added message, which the program must not see.
    Hidden,
    Ready,
}

/// The position of a statement in a Query that is sent in parts.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Part {
    /// Whether this is the `BEGIN` or `COMMIT` that stands for the implicit transaction of the Query.
    pub is_added: bool,
    /// Whether it runs in that transaction, which an error ends.
    pub is_implicit: bool,
    pub is_last: bool,
}

#[derive(Debug, Default)]
pub(super) struct Batch {
    /// `None` if the request is a whole message.
    pub part: Option<Part>,
    pub bytes: Vec<u8>,
    pub steps: VecDeque<Step>,
    /// The text of a Query message; `None` for other requests.
    pub query: Option<String>,
    /// The byte with which the session itself answers a request for encryption.
    pub own_answer: Option<u8>,
    pub is_statement: bool,
    pub can_hold_commit: bool,
}

impl Batch {
    pub fn analyses(&self) -> impl Iterator<Item = &Analysis> {
        self.steps.iter().filter_map(|step| match step {
            Step::Execute(execution) => Some(&execution.analysis),
            _ => None,
        })
    }

    /// Returns a request that runs `sql` without the program's knowledge, and ends with Sync.
    pub fn hidden(sql: &str) -> Self {
        let mut batch = Self { bytes: encode(b'S', &[]), steps: [Step::Ready].into(), ..Self::default() };
        batch.insert_hidden(0, 0, sql);
        batch
    }

    /// Adds a statement before the step `index`, whose message is at `offset`.
    pub fn insert_hidden(&mut self, index: usize, offset: usize, sql: &str) {
        let mut bytes = BytesMut::new();
        // These calls fail only for names with a zero byte. The first Close tidies up after an error.
        let _ = frontend::close(b'S', HIDDEN, &mut bytes);
        let _ = frontend::parse(HIDDEN, sql, [], &mut bytes);
        bytes.extend(encode(b'B', format!("{HIDDEN}\0{HIDDEN}\0\0\0\0\0\0\0").as_bytes()));
        let _ = frontend::execute(HIDDEN, 0, &mut bytes);
        let _ = frontend::close(b'P', HIDDEN, &mut bytes);
        let _ = frontend::close(b'S', HIDDEN, &mut bytes);
        self.bytes.splice(offset..offset, bytes);
        (0..6).for_each(|_| self.steps.insert(index, Step::Hidden));
    }

    /// Causes an error just before the first statement that touches data, so the server skips the rest.
    pub fn inject_failure(&mut self) {
        let target = self.steps.iter().enumerate().find_map(|(index, step)| match step {
            Step::Execute(execution) if execution.analysis.kind.is_some() => Some((index, execution.clone())),
            _ => None,
        });
        let failing = encode(b'E', format!("{MISSING_PORTAL}\0\0\0\0\0").as_bytes());
        let Some((index, execution)) = target else {
            // Only the Sync that commits earlier requests is a statement without an execution.
            let sync = self.bytes.len().saturating_sub(5);
            self.bytes.splice(sync..sync, failing);
            return;
        };
        let rolls_back = execution.analysis.ends_transaction();
        if let Some(query) = &self.query {
            let before = &query[..execution.analysis.start];
            let rollback = if rolls_back { "ROLLBACK; " } else { "" };
            self.bytes = encode(b'Q', format!("{before}{rollback}CLOSE {MISSING_PORTAL}\0").as_bytes());
            if rolls_back {
                self.steps.insert(index, Step::Hidden);
            }
        } else if self.bytes.first() == Some(&b'F') {
            self.bytes = [failing, encode(b'S', &[])].concat();
        } else {
            self.bytes.splice(execution.offset..execution.offset, failing);
            if rolls_back {
                self.insert_hidden(index, execution.offset, "ROLLBACK");
            }
        }
    }
}
