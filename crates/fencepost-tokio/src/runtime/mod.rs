//! [`Env`] on tokio: real clocks, and tasks that all run inside one future.

mod clock;
mod tasks;
mod timers;

pub(crate) use clock::Clock;

use fencepost_lock::{Env, TaskHandle};
use fencepost_model::{Mono, Span, Wall};
use std::cell::RefCell;
use std::future::poll_fn;
use std::pin::pin;
use std::rc::{Rc, Weak};
use std::task::Poll;
use tasks::{TaskId, Tasks};
use timers::Timers;

/// The longest time for which clean-ups go on after the last handle of a lock was dropped.
const LINGER: Span = Span::from_secs(60);
/// The number of rounds over the woken tasks after which other tasks of tokio get their turn.
const ROUNDS: usize = 32;

/// The machine that a lock runs on in a tokio program.
#[derive(Clone)]
pub struct TokioEnv(Rc<Shared>);

struct Shared {
    clock: Clock,
    tasks: Tasks,
    /// A counter of the daemon tasks, each of which holds a clone.
    daemons: Rc<()>,
    timers: Timers,
    last_error: RefCell<Option<(Mono, String)>>,
}

/// A task that was started with [`TokioEnv`].
pub struct TokioTask {
    shared: Weak<Shared>,
    id: TaskId,
}

/// Drops all tasks, which would otherwise keep each other alive through their environment.
struct Shutdown(TokioEnv);

impl Drop for Shutdown {
    fn drop(&mut self) {
        self.0.0.tasks.close();
    }
}

/// Runs `main` and every task that it starts. Ends when all have ended, or [`LINGER`] after `main`.
pub(crate) async fn run<F: Future<Output = ()> + 'static>(clock: Clock, main: impl FnOnce(TokioEnv) -> F) {
    let (tasks, timers) = (Tasks::default(), Timers::default());
    let env = TokioEnv(Rc::new(Shared {
        clock,
        tasks,
        daemons: Rc::default(),
        timers,
        last_error: RefCell::default(),
    }));
    let _shutdown = Shutdown(env.clone());
    let (ended, end) = tokio::sync::oneshot::channel();
    let main = main(env.clone());
    env.spawn_daemon(async move {
        main.await;
        ended.send(()).ok();
    });
    let mut lingered = pin!(async {
        end.await.ok();
        tokio::time::sleep_until(clock.instant(clock.now() + LINGER)).await;
    });
    let mut alarm = timers::Alarm::new(clock);
    let Shared { tasks, timers, .. } = &*env.0;
    let all = poll_fn(|context| {
        for _ in 0..ROUNDS {
            tasks.poll_woken();
            alarm.poll(timers, context);
            if tasks.try_sleep(context.waker()) {
                let is_over = tasks.len() == 0 || lingered.as_mut().poll(context).is_ready();
                return if is_over { Poll::Ready(()) } else { Poll::Pending };
            }
        }
        context.waker().wake_by_ref();
        Poll::Pending
    });
    // tokio's budget is meant for one task, and would cut the batches of commands short. `ROUNDS` replaces it.
    tokio::task::unconstrained(all).await;
}

impl TokioEnv {
    pub(crate) fn clock(&self) -> Clock {
        self.0.clock
    }

    /// Starts a task that does not count as pending work, such as the driver of a connection.
    pub(crate) fn spawn_daemon(&self, task: impl Future<Output = ()> + 'static) -> TokioTask {
        let counted = self.0.daemons.clone();
        self.spawn(async move {
            task.await;
            drop(counted);
        })
    }

    /// Whether all tasks are daemons.
    pub(crate) fn is_idle(&self) -> bool {
        self.0.tasks.len() == Rc::strong_count(&self.0.daemons) - 1
    }

    #[cfg(test)]
    pub(crate) fn task_count(&self) -> usize {
        self.0.tasks.len()
    }

    /// Keeps the text of an error, because the ports' replies have no room for it.
    pub(crate) fn note_error(&self, text: String) {
        self.0.last_error.replace(Some((self.mono(), text)));
    }

    pub(crate) fn error_since(&self, since: Mono) -> Option<String> {
        self.0.last_error.borrow().as_ref().filter(|(at, _)| *at >= since).map(|(_, text)| text.clone())
    }
}

impl Env for TokioEnv {
    type Task = TokioTask;

    #[expect(clippy::disallowed_types, reason = "this environment is the real machine")]
    fn wall(&self) -> Wall {
        match std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH) {
            Ok(after) => Wall(after.as_nanos() as i64),
            Err(before) => Wall(-(before.duration().as_nanos() as i64)),
        }
    }

    fn mono(&self) -> Mono {
        self.0.clock.now()
    }

    fn random(&self) -> u64 {
        rand::random()
    }

    fn sleep_until(&self, at: Mono) -> impl Future<Output = ()> + 'static {
        timers::Sleep::new(self.clone(), at)
    }

    fn spawn(&self, task: impl Future<Output = ()> + 'static) -> TokioTask {
        TokioTask { shared: Rc::downgrade(&self.0), id: self.0.tasks.spawn(Box::pin(task)) }
    }
}

impl TaskHandle for TokioTask {
    fn cancel(&self) {
        if let Some(shared) = self.shared.upgrade() {
            shared.tasks.cancel(self.id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Log = Rc<RefCell<Vec<&'static str>>>;

    fn note_after(env: &TokioEnv, millis: u64, log: &Log, note: &'static str) -> TokioTask {
        let (sleep, log) = (env.sleep(Span::from_millis(millis)), log.clone());
        env.spawn(async move {
            sleep.await;
            log.borrow_mut().push(note);
        })
    }

    #[tokio::test]
    async fn tasks_outlive_main_and_wake_in_order_unless_they_are_cancelled() {
        let log = Log::default();
        let notes = log.clone();
        run(Clock::start(), async move |env| {
            let endless = note_after(&env, 3_600_000, &notes, "cancelled");
            let first = note_after(&env, 0, &notes, "first");
            env.sleep(Span::from_millis(5)).await;
            note_after(&env, 10, &notes, "second");
            note_after(&env, 30, &notes, "third");
            // Its place belongs to another task by now.
            first.cancel();
            endless.cancel();
        })
        .await;
        assert_eq!(*log.borrow(), ["first", "second", "third"]);
    }

    #[tokio::test]
    async fn dropping_the_runtime_drops_its_tasks() {
        let log = Log::default();
        let notes = log.clone();
        let running = run(Clock::start(), async move |env| drop(note_after(&env, 3_600_000, &notes, "")));
        assert!(tokio::time::timeout(std::time::Duration::from_millis(5), running).await.is_err());
        assert_eq!(Rc::strong_count(&log), 1);
    }
}
