//! Sends a request to every node, at once or in turn.

use super::RequestOrder;
use fencepost_lock::join_all;
use std::future::Future;

/// Sends a request to every node, and returns the replies in node order. The futures must do nothing until
/// they are polled, so that `InTurn` can run them one at a time.
pub(super) async fn ask_all<F: Future>(
    order: RequestOrder,
    requests: impl Iterator<Item = F>,
) -> Vec<F::Output> {
    match order {
        RequestOrder::AtOnce => join_all(requests).await,
        RequestOrder::InTurn => {
            let mut replies = Vec::new();
            for request in requests {
                replies.push(request.await);
            }
            replies
        }
    }
}
