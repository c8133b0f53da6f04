//! Labels each request with its purpose, such as `acquire`, so that faults in scenario files can select it.

#[cfg(feature = "simulator")]
use fencepost_sim::MessageLabel;

/// The purpose of a request. Faults in scenario files choose messages by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    Acquire,
    Extend,
    Release,
    Status,
    Subscribe,
    /// A request that waits for a pub/sub message. Scenario files call the reply `listen-reply`.
    Listen,
}

#[cfg(feature = "simulator")]
impl Purpose {
    /// Names of the request and of its reply, as scenario files use them.
    pub(crate) const fn label(self) -> MessageLabel {
        match self {
            Purpose::Acquire => MessageLabel::ACQUIRE,
            Purpose::Extend => MessageLabel::EXTEND,
            Purpose::Release => MessageLabel::RELEASE,
            Purpose::Status => MessageLabel::STATUS,
            Purpose::Subscribe => MessageLabel { ask: "subscribe", answer: "subscribe-reply" },
            Purpose::Listen => MessageLabel { ask: "listen", answer: "listen-reply" },
        }
    }
}
