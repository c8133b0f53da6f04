//! Sends a request to every node, at once or in turn.

use super::RequestOrder;
use fencepost_lock::join_all;
use std::future::Future;

/// Sends a request to every node, and returns the replies in node order. The futures must do nothing until
/// they are polled, so that `InTurn` can run them one at a time.
pub(super) async fn ask_all<F: Future>(
    asks: RequestOrder,
    questions: impl Iterator<Item = F>,
) -> Vec<F::Output> {
    match asks {
        RequestOrder::AtOnce => join_all(questions).await,
        RequestOrder::InTurn => {
            let mut heard = Vec::new();
            for question in questions {
                heard.push(question.await);
            }
            heard
        }
    }
}
