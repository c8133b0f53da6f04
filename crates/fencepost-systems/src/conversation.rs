//! The requests to one client's program, which gets them one at a time, and the locks that it holds.

use crate::protocol::{self, Answer, Said};
use fencepost_lock::{Receiver, Sender, channel};
use fencepost_model::{Mono, ProcessId, Span, Token};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The client's answer to a request.
pub(crate) enum Reply {
    Granted { token: Option<Token>, until: Option<Mono>, notices: Receiver<Notice> },
    Released,
    No,
    Error,
}

pub(crate) enum Notice {
    Renewed(Mono),
    Lost,
}

struct Request {
    lock: Arc<str>,
    /// The end of the wait for an acquire; `None` for a release.
    wait_until: Option<Mono>,
    reply: Sender<Reply>,
}

/// The conversations with the clients that are running.
pub(crate) type Conversations = BTreeMap<ProcessId, Conversation>;

pub(crate) struct Conversation {
    ttl: Span,
    has_tokens: bool,
    waiting: VecDeque<Request>,
    open: Option<Request>,
    last_id: u64,
    held: BTreeMap<Arc<str>, Sender<Notice>>,
    /// The latest answer, if it was an error.
    pub last_error: Option<String>,
}

impl Conversation {
    pub fn new(ttl: Span, has_tokens: bool) -> Conversation {
        let (waiting, held) = (VecDeque::new(), BTreeMap::new());
        Conversation { ttl, has_tokens, waiting, open: None, last_id: 0, held, last_error: None }
    }

    /// Queues an acquire, or a release if `wait_until` is `None`.
    pub fn ask(&mut self, lock: Arc<str>, wait_until: Option<Mono>) -> Receiver<Reply> {
        let (reply, receiver) = channel();
        self.waiting.push_back(Request { lock, wait_until, reply });
        receiver
    }

    pub fn is_answered(&self) -> bool {
        self.open.is_none()
    }

    pub fn holds(&self, lock: &str) -> bool {
        self.held.contains_key(lock)
    }

    pub fn held(&self) -> impl Iterator<Item = &Arc<str>> {
        self.held.keys()
    }

    /// The lock that the client is trying to get. `None` before its first answer, because it may still be starting.
    pub fn wanted(&self) -> Option<&str> {
        let acquire = self.open.as_ref().filter(|open| open.wait_until.is_some() && self.last_id > 1);
        acquire.map(|open| &*open.lock)
    }

    /// The next line for the client, and how long it may wait for the lock. `None` while a request is open.
    pub fn next_line(&mut self, now: Mono) -> Option<(String, Span)> {
        let next = self.waiting.front().filter(|_| self.open.is_none())?;
        // The client is never asked for a lock that it holds, even if its owner has abandoned it.
        let request = match next.wait_until.is_some() && self.holds(&next.lock) {
            true => Request { lock: next.lock.clone(), wait_until: None, reply: channel().0 },
            false => self.waiting.pop_front()?,
        };
        self.last_id += 1;
        self.held.remove(&request.lock);
        let wait = request.wait_until.map(|until| until.since(now));
        let line = match wait {
            Some(wait) => protocol::acquire(self.last_id, &request.lock, self.ttl, wait),
            None => protocol::release(self.last_id, &request.lock),
        };
        self.open = Some(request);
        Some((line, wait.unwrap_or_default()))
    }

    /// Passes on a line of the client. Fails with words that follow the client's name.
    pub fn hear(&mut self, line: &str, now: Mono) -> Result<(), String> {
        if line.trim().is_empty() {
            return Ok(());
        }
        let nonsense =
            |why: String| format!("printed `{}`: {why}", line.trim().chars().take(60).collect::<String>());
        let (lock, notice) = match protocol::read(line).map_err(nonsense)? {
            Said::Answer(id, answer) => return self.answered(id, answer, now).map_err(nonsense),
            Said::Lost(lock) => (lock, Notice::Lost),
            Said::Renewed(lock, valid) => (lock, Notice::Renewed(now + valid)),
        };
        // A notice may cross the release.
        self.held.get(&*lock).into_iter().zip([notice]).for_each(|(owner, notice)| owner.send(notice));
        Ok(())
    }

    fn answered(&mut self, id: u64, answer: Answer, now: Mono) -> Result<(), String> {
        let request = self.open.take_if(|_| id == self.last_id).ok_or("no request with this id is open")?;
        self.last_error = None;
        let reply = match answer {
            Answer::Yes { .. } if request.wait_until.is_none() => Reply::Released,
            Answer::Yes { token: None, .. } if self.has_tokens => {
                return Err("the system's file says `tokens = true`, but this grant has no token".to_owned());
            }
            Answer::Yes { token: Some(_), .. } if !self.has_tokens => {
                return Err("this grant has a token, but the system's file lacks `tokens = true`".to_owned());
            }
            Answer::Yes { token, valid } => {
                let (sender, notices) = channel();
                self.held.insert(request.lock, sender);
                Reply::Granted { token, until: valid.map(|valid| now + valid), notices }
            }
            Answer::No => Reply::No,
            Answer::Error(error) => {
                self.last_error = Some(error);
                Reply::Error
            }
        };
        request.reply.send(reply);
        Ok(())
    }
}
