//! Sends commands to the current primary. The simulator and `fencepost-tokio` both run this client.

use super::{Answer, Command, RequiredCopies};
use crate::stores::Purpose;
use fencepost_lock::{Env, Notify, Reply, timeout};
use fencepost_model::{Mono, Span};
use std::cell::RefCell;
use std::rc::Rc;

/// The time between requests to two monitors, and the age up to which an answer is used for new connections.
pub(crate) const LOOKUP_INTERVAL: Span = Span::from_millis(100);
/// The least time that a monitor gets for its answer, which may then serve a later command.
const LOOKUP_TIMEOUT: Span = Span::from_millis(500);

/// The servers of one replication group, and the *monitors* that name its primary: sentinels or a hosted service.
pub trait FailoverGroup: 'static {
    type Server: Clone;

    fn monitor_count(&self) -> usize;

    /// Asks one monitor for the primary; `None` if it names none.
    fn locate(&self, monitor: usize, deadline: Mono) -> impl Future<Output = Option<Self::Server>>;

    /// Whether `send` would use an existing connection.
    fn is_connected(&self, server: &Self::Server, copies: Option<RequiredCopies>) -> bool;

    /// Sends a command once. With `copies`, its answer waits for the replicas.
    fn send(
        &self,
        server: &Self::Server,
        purpose: Purpose,
        command: Command,
        copies: Option<RequiredCopies>,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>>;
}

/// Asks the monitors for the primary before each new connection, and after each failure. Source: the Sentinel client
/// specification.
///
/// All callers share their look-ups, so a monitor has at most one open request.
pub struct FailoverClient<E, G: FailoverGroup> {
    env: E,
    group: G,
    /// The replica acknowledgements that acquires and extensions need; `None` if they do not wait.
    copies: Option<RequiredCopies>,
    lookups: RefCell<Lookups<G::Server>>,
    lookup_ended: Notify,
}

struct Lookups<S> {
    /// The last answer and its time; `None` if that server has failed since.
    primary: Option<(S, Mono)>,
    /// The number of answers so far.
    answers: u64,
    /// The number of requests that have failed since the last answer.
    failures: usize,
    /// Whether each monitor has an open request.
    is_asked: Vec<bool>,
    next_monitor: usize,
    next_time: Mono,
}

impl<E: Env, G: FailoverGroup> FailoverClient<E, G> {
    pub fn new(env: E, group: G, copies: Option<RequiredCopies>) -> Rc<Self> {
        let is_asked = vec![false; group.monitor_count()];
        let lookups =
            Lookups { primary: None, answers: 0, failures: 0, is_asked, next_monitor: 0, next_time: Mono(0) };
        Rc::new(FailoverClient { env, group, copies, lookups: lookups.into(), lookup_ended: Notify::new() })
    }

    pub fn group(&self) -> &G {
        &self.group
    }

    /// Sends a command to the primary. It is sent again only if it was not executed.
    pub async fn send(self: Rc<Self>, purpose: Purpose, command: Command, deadline: Mono) -> Reply<Answer> {
        let copies = self.copies.filter(|_| matches!(purpose, Purpose::Acquire | Purpose::Extend));
        while let Some(primary) = self.find(deadline, |server| self.group.is_connected(server, copies)).await
        {
            let answers = self.lookups.borrow().answers;
            let reply = self.group.send(&primary, purpose, command.clone(), copies, deadline).await;
            let is_executed = !matches!(reply, Reply::Refused | Reply::Done(Answer::ReadOnly));
            // A replaced primary has no replicas. The monitor that named it may be out of date.
            let is_misled = !is_executed || reply == Reply::Done(Answer::TooFewCopies);
            if is_misled || reply == Reply::Unknown {
                self.lookups.borrow_mut().forget(answers, is_misled);
            }
            if is_executed {
                return reply;
            } else if self.env.mono() >= deadline {
                break;
            }
        }
        Reply::Refused
    }

    /// Returns the server for a new connection; `None` if the deadline comes first.
    pub async fn primary(self: &Rc<Self>, deadline: Mono) -> Option<G::Server> {
        self.find(deadline, |_| false).await
    }

    async fn find(
        self: &Rc<Self>,
        deadline: Mono,
        is_connected: impl Fn(&G::Server) -> bool,
    ) -> Option<G::Server> {
        loop {
            let known = self.lookups.borrow().primary.clone();
            if let Some((primary, named_at)) = known
                && (is_connected(&primary) || self.env.mono() < named_at + LOOKUP_INTERVAL)
            {
                return Some(primary);
            }
            let now = self.env.mono();
            if now >= deadline {
                return None;
            }
            let next_time = self.ask_if_due(now, deadline);
            timeout(&self.env, next_time.min(deadline), self.lookup_ended.notified()).await;
        }
    }

    /// Starts a request to the next monitor if it is time for one. Returns the time for the one after it.
    fn ask_if_due(self: &Rc<Self>, now: Mono, deadline: Mono) -> Mono {
        let (monitor, answers, next_time) = {
            let mut lookups = self.lookups.borrow_mut();
            (lookups.take_due(now), lookups.answers, lookups.next_time)
        };
        if let Some(monitor) = monitor {
            let client = self.clone();
            self.env.spawn(async move {
                let primary = client.group.locate(monitor, deadline.max(now + LOOKUP_TIMEOUT)).await;
                let primary = primary.map(|primary| (primary, client.env.mono()));
                client.lookups.borrow_mut().end(monitor, answers, primary);
                client.lookup_ended.notify_all();
            });
        }
        next_time
    }
}

impl<S> Lookups<S> {
    /// Returns the monitor to ask now, and marks it as asked.
    fn take_due(&mut self, now: Mono) -> Option<usize> {
        if now < self.next_time {
            return None;
        }
        self.next_time = now + LOOKUP_INTERVAL;
        let count = self.is_asked.len();
        let monitor = (0..count).map(|it| (self.next_monitor + it) % count).find(|it| !self.is_asked[*it])?;
        (self.is_asked[monitor], self.next_monitor) = (true, monitor + 1);
        Some(monitor)
    }

    /// Records the result of a request, unless another was answered since the count was `answers`.
    fn end(&mut self, monitor: usize, answers: u64, primary: Option<(S, Mono)>) {
        self.is_asked[monitor] = false;
        if answers != self.answers {
            return;
        }
        if primary.is_some() {
            (self.primary, self.answers, self.failures, self.next_monitor) =
                (primary, answers + 1, 0, monitor);
            return;
        }
        self.failures += 1;
        // The next monitor is asked at once, but a new round has to wait.
        if !self.failures.is_multiple_of(self.is_asked.len()) {
            self.next_time = Mono(0);
        }
    }

    /// Drops the primary, unless a monitor has answered since the count was `answers`.
    fn forget(&mut self, answers: u64, skips_monitor: bool) {
        if answers == self.answers && self.primary.take().is_some() {
            self.next_monitor += usize::from(skips_monitor);
        }
    }
}
