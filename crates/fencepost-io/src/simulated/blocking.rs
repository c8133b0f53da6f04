//! Stands in for tokio's blocking pool. A call on files takes effect after a drawn time, even if its caller has
//! stopped waiting.

use super::machine::{Call, Machine};
use fencepost_sim::ServerContext;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::sync::oneshot;

/// The world at the time of a call's effect; `None` in plans before format 3, where calls take no time.
pub(super) type World<'a, 'b> = Option<&'a mut ServerContext<'b>>;

/// The future result of a call.
#[derive(Debug)]
pub(super) enum Blocking<T> {
    Done(Option<T>),
    Running(oneshot::Receiver<T>),
}

pub(super) fn blocking<T: Send + 'static>(
    machine: &Machine,
    work: impl FnOnce(&Machine, World<'_, '_>) -> T + Send + 'static,
) -> Blocking<T> {
    if !machine.is_harsh {
        return Blocking::Done(Some(work(machine, None)));
    }
    let (answer, answered) = oneshot::channel();
    machine.call(Call::Blocking(Box::new(|machine, world| drop(answer.send(work(machine, Some(world)))))));
    Blocking::Running(answered)
}

impl<T: Unpin> Future for Blocking<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        let result = match &mut *self {
            Blocking::Done(result) => result.take(),
            Blocking::Running(answered) => std::task::ready!(Pin::new(answered).poll(cx)).ok(),
        };
        // Without a result, the process is dead.
        result.map_or(Poll::Pending, Poll::Ready)
    }
}
