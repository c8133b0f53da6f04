//! Maps the generic session operations to Consul requests.

use crate::shared::session::{SessionId, SessionStore};
use crate::stores::consul::{ConsulAnswer, ConsulCommand, ConsulQuery, ConsulState, ConsulView};

impl SessionStore for ConsulState {
    fn opened(answer: &ConsulAnswer) -> Option<SessionId> {
        match answer {
            ConsulAnswer::Opened { session } => Some(*session),
            _ => None,
        }
    }

    fn keep_alive(session: SessionId) -> ConsulQuery {
        ConsulQuery::Renew { session }
    }

    fn is_alive(view: &ConsulView) -> bool {
        *view == ConsulView::Alive
    }

    fn close(session: SessionId) -> ConsulCommand {
        ConsulCommand::Destroy { session }
    }
}
