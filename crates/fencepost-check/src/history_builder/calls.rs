//! The calls of owners, and their replies.

use super::HistoryBuilder;
use fencepost_model::{BeliefEnd, Call, ClientEvent, OpTag, Outcome, Refusal};

impl HistoryBuilder {
    pub fn asks(self, tenure: &str) -> HistoryBuilder {
        self.invokes(tenure, Call::Acquire)
    }

    /// The tenure's acquire returns "granted".
    pub fn acquired(self, tenure: &str) -> HistoryBuilder {
        self.returns(tenure, Call::Acquire, Outcome::Granted { deadline: None, token: None })
    }

    /// The tenure's owner calls release, and so stops thinking that it holds the lock.
    pub fn releases(self, tenure: &str) -> HistoryBuilder {
        self.invokes(tenure, Call::Release).stops_believing(tenure, BeliefEnd::Released)
    }

    /// The tenure's acquire returns "held by somebody else".
    pub fn refused(self, tenure: &str) -> HistoryBuilder {
        self.returns(tenure, Call::Acquire, Outcome::Refused { reason: Refusal::Held })
    }

    /// The tenure's owner starts a call.
    pub fn invokes(self, tenure: &str, call: Call) -> HistoryBuilder {
        let tag = self.tag_of(tenure, call);
        self.call_begins(tag, call)
    }

    pub fn returns(self, tenure: &str, call: Call, outcome: Outcome) -> HistoryBuilder {
        let tag = self.tag_of(tenure, call);
        self.call_ends(tag, call, outcome)
    }

    /// An owner asks for the lock's status without holding it. `a7` means operation 7 of owner `a`.
    pub fn asks_status(self, operation: &str) -> HistoryBuilder {
        let tag = self.tag(operation);
        self.call_begins(tag, Call::Status)
    }

    pub fn status_returns(self, operation: &str, outcome: Outcome) -> HistoryBuilder {
        let tag = self.tag(operation);
        self.call_ends(tag, Call::Status, outcome)
    }

    fn call_begins(self, tag: OpTag, call: Call) -> HistoryBuilder {
        let lock = self.lock;
        self.client(ClientEvent::Invoked { tag, call, lock })
    }

    fn call_ends(self, tag: OpTag, call: Call, outcome: Outcome) -> HistoryBuilder {
        let lock = self.lock;
        self.client(ClientEvent::Returned { tag, call, lock, outcome })
    }

    /// Builds the id of a call. An acquire uses the number in the tenure's name (1 for `a1`); other calls
    /// derive a distinct number from it.
    fn tag_of(&self, tenure: &str, call: Call) -> OpTag {
        let attempt = self.tag(tenure);
        let op = if call == Call::Acquire { attempt.op } else { 100 * attempt.op + call as u32 };
        OpTag { op, ..attempt }
    }
}
