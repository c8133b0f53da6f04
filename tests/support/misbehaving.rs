//! A lock whose code misbehaves.

use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Lock, Released, Reply};
use fencepost_model::{ProcessId, Refusal, Span};
use fencepost_sim::{MessageLabel, SimEnv};
use std::future::{pending, poll_fn};
use std::task::Poll;

/// How an acquire misbehaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misbehaviour {
    Panics,
    /// Panics in a spawned task.
    PanicsInTask,
    /// Busy-waits for the clock to advance. This never ends, because simulated time stands still while code
    /// runs.
    SpinsOnClock,
    /// Reads the clock like `SpinsOnClock`, with a value on its stack whose destructor calls the
    /// environment.
    SpinsWithGuard,
    /// Wakes its own task in an endless loop, without calling the environment.
    WakesItself,
    /// Sends requests in an endless loop, and hardly waits for their answers.
    Floods,
    NeverReturns,
    /// Sends a request that makes the server panic.
    BreaksServer,
}

pub struct MisbehavingLock {
    pub how: Misbehaviour,
    pub env: SimEnv,
    pub server: ProcessId,
}

impl MisbehavingLock {
    async fn ask(&self, what: &str, patience: Span) -> Reply<String> {
        let label = MessageLabel { ask: "acquire", answer: "acquire-reply" };
        let deadline = self.env.mono() + patience;
        self.env.request(self.server, label, what.to_owned(), deadline).await
    }

    fn spin(&self) {
        let began = self.env.mono();
        while self.env.mono() == began {}
    }
}

/// Spawns a task when it is dropped, as a correct lock does to clean up after a cancelled acquire.
struct SpawnOnDrop(SimEnv);

impl Drop for SpawnOnDrop {
    fn drop(&mut self) {
        self.0.spawn(async {});
    }
}

impl Lock for MisbehavingLock {
    type Proof = ();

    async fn acquire(&self, _ask: AcquireRequest) -> Acquired<()> {
        match self.how {
            Misbehaviour::Panics => panic!("no idea"),
            Misbehaviour::PanicsInTask => {
                self.env.spawn(async { panic!("no idea, later") });
                self.env.sleep(Span::from_millis(10)).await;
            }
            Misbehaviour::SpinsOnClock => self.spin(),
            Misbehaviour::SpinsWithGuard => {
                let _guard = SpawnOnDrop(self.env.clone());
                self.spin();
            }
            Misbehaviour::WakesItself => {
                poll_fn::<(), _>(|context| {
                    context.waker().wake_by_ref();
                    Poll::Pending
                })
                .await;
            }
            Misbehaviour::Floods => loop {
                _ = self.ask("more", Span::from_micros(1)).await;
            },
            Misbehaviour::NeverReturns => pending::<()>().await,
            Misbehaviour::BreaksServer => {
                self.ask("panic", Span::from_millis(100)).await;
            }
        }
        Acquired::Refused(Refusal::Held)
    }

    async fn extend(&self, _proof: &()) -> Extended {
        Extended::NotHeld
    }

    async fn release(&self, _proof: &()) -> Released {
        Released::NotHeld
    }
}
