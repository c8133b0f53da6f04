//! The requests to one client's program, which gets one at a time for each owner, and the locks that the owners hold.

use crate::file::CheckedSystem;
use crate::notices::LossNotices;
use crate::protocol::{self, Answer, OwnerAndLock, Said};
use fencepost_lock::{Receiver, Sender, channel};
use fencepost_model::{Call, ClientProfile, Mono, Offer, ProcessId, Span, Token};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The share of a lease on which an owner relies after `"leased": true`, in millionths.
const LEASED_SHARE: u64 = 990_000;

/// The client's answer to a request.
pub(crate) enum Reply {
    Granted {
        token: Option<Token>,
        until: Option<Mono>,
        notices: Receiver<Notice>,
    },
    /// Another call has succeeded. An extension may have a new deadline.
    Done(Option<Mono>),
    No,
    Error,
}

pub(crate) enum Notice {
    Renewed(Mono),
    Lost,
}

struct Request {
    of: OwnerAndLock,
    call: Call,
    wait_until: Mono,
    reply: Sender<Reply>,
    is_cancelled: bool,
}

impl Request {
    /// A release of a lock that its owner has abandoned.
    fn clean_up(of: OwnerAndLock) -> Request {
        Request { of, call: Call::Release, wait_until: Mono(0), reply: channel().0, is_cancelled: false }
    }
}

/// The conversations with the clients that are running.
pub(crate) type Conversations = BTreeMap<ProcessId, Conversation>;

/// The terms that are the same for all clients of a run.
#[derive(Clone)]
pub(crate) struct Terms {
    client: ClientProfile,
    ttl: Span,
    has_tokens: bool,
    has_owners: bool,
}

impl Terms {
    pub fn of(system: &CheckedSystem, ttl: Span) -> Terms {
        Terms {
            client: system.client.clone(),
            ttl,
            has_tokens: system.file.tokens,
            has_owners: system.client.offers(Offer::Owners),
        }
    }
}

pub(crate) struct Conversation {
    terms: Terms,
    waiting: VecDeque<Request>,
    /// The requests without an answer, by their ids.
    open: BTreeMap<u64, Request>,
    last_id: u64,
    /// The ids of the acquires whose cancellation the client has yet to get.
    pub cancels: VecDeque<u64>,
    pub losses: LossNotices,
    /// Before its first answer, the client may still be starting.
    pub has_answered: bool,
    held: BTreeMap<OwnerAndLock, Sender<Notice>>,
    /// The latest answer, if it was an error.
    pub last_error: Option<String>,
    /// The time at which the client sent the command whose reply it got last.
    pub last_command: Mono,
}

impl Conversation {
    pub fn new(terms: Terms) -> Conversation {
        let (waiting, open, held) = Default::default();
        Conversation {
            terms,
            waiting,
            open,
            last_id: 0,
            cancels: VecDeque::new(),
            losses: LossNotices::default(),
            has_answered: false,
            held,
            last_error: None,
            last_command: Mono(0),
        }
    }

    /// Queues a request. Only an acquire and an enter use `wait_until`.
    pub fn ask(&mut self, of: OwnerAndLock, call: Call, wait_until: Mono) -> Receiver<Reply> {
        let (reply, receiver) = channel();
        self.waiting.push_back(Request {
            of: self.as_known(of),
            call,
            wait_until,
            reply,
            is_cancelled: false,
        });
        receiver
    }

    /// The probe has an owner for each lock, whatever its client offers.
    fn as_known(&self, (owner, lock): OwnerAndLock) -> OwnerAndLock {
        (if self.terms.has_owners { owner } else { 1 }, lock)
    }

    /// Gives up an owner's acquire. A grant that crosses the cancellation is released.
    pub fn cancel(&mut self, of: OwnerAndLock) {
        let of = self.as_known(of);
        let is_meant = |it: &Request| it.of == of && it.call == Call::Acquire;
        if let Some(index) = self.waiting.iter().position(is_meant) {
            self.waiting.remove(index);
        } else if let Some((id, open)) = self.open.iter_mut().find(|(_, it)| is_meant(it)) {
            open.is_cancelled = true;
            self.cancels.push_back(*id);
        } else if self.held.contains_key(&of) {
            self.waiting.push_front(Request::clean_up(of));
        }
    }

    pub fn is_open(&self, id: u64) -> bool {
        self.open.contains_key(&id)
    }

    pub fn holds(&self, lock: &str) -> bool {
        self.held().any(|(_, held)| **held == *lock)
    }

    pub fn held(&self) -> impl Iterator<Item = &OwnerAndLock> {
        self.held.keys()
    }

    /// The locks that are held, or that an open request is about.
    pub fn in_use(&self) -> impl Iterator<Item = &Arc<str>> {
        self.held().chain(self.open.values().map(|it| &it.of)).map(|(_, lock)| lock)
    }

    /// The locks that the client is trying to get.
    pub fn wanted(&self) -> impl Iterator<Item = &str> {
        self.open.values().filter(|it| it.call == Call::Acquire).map(|it| &*it.of.1)
    }

    /// The call for which the client is taken to send its commands: the latest open one, or else a holder's renewal.
    pub fn current_call(&self) -> Option<Call> {
        self.open.values().next_back().map(|it| it.call).or(self.held().next().map(|_| Call::Extend))
    }

    /// The id and the line of the next request, and how long it may wait. `None` while all owners that ask are busy.
    pub fn next_line(&mut self, now: Mono) -> Option<(u64, String, Span)> {
        let index =
            self.waiting.iter().position(|next| self.open.values().all(|open| open.of.0 != next.of.0))?;
        let next = &self.waiting[index];
        // An owner is never asked to acquire a lock that it holds, even if it has abandoned it.
        let request = match next.call == Call::Acquire && self.held.contains_key(&next.of) {
            true => Request::clean_up(next.of.clone()),
            false => self.waiting.remove(index)?,
        };
        self.last_id += 1;
        if request.call == Call::Release {
            self.held.remove(&request.of);
            self.losses.note_release(&request.of, now);
        }
        let (owner, wait) = (self.terms.has_owners.then_some(request.of.0), request.wait_until.since(now));
        // A second acquire without a time-out could wait for its own holder.
        let time_out = self
            .terms
            .client
            .time_out(wait, self.terms.ttl)
            .or((request.call == Call::Enter).then_some(wait));
        let line =
            protocol::request(self.last_id, owner, request.call, &request.of.1, self.terms.ttl, time_out);
        self.open.insert(self.last_id, request);
        Some((self.last_id, line, wait))
    }

    /// Passes on a line of the client. Fails with the reason why it makes no sense.
    pub fn hear(&mut self, line: &str, now: Mono) -> Result<(), String> {
        if line.trim().is_empty() {
            return Ok(());
        }
        match protocol::read(line)? {
            Said::Answer(id, answer) => self.answered(id, answer, now),
            Said::Notice { owner: None, .. } if self.terms.has_owners => {
                Err("the system's file offers `owners`, but this notice has no `owner`".to_owned())
            }
            Said::Notice { lock, owner, valid } => {
                // A notice may cross the release.
                let of = self.as_known((owner.unwrap_or(1), lock.into()));
                if valid.is_none() && self.terms.client.is_strict {
                    self.losses.note_loss(&of);
                }
                if let Some(holder) = self.held.get(&of) {
                    holder.send(valid.map_or(Notice::Lost, |valid| Notice::Renewed(now + valid)));
                }
                Ok(())
            }
        }
    }

    fn answered(&mut self, id: u64, answer: Answer, now: Mono) -> Result<(), String> {
        let request = self.open.remove(&id).ok_or("no request with this id is open")?;
        (self.last_error, self.has_answered) = (None, true);
        let lease_ends = self.last_command + self.terms.ttl.millionths(LEASED_SHARE);
        let until = |valid: Option<Span>, is_leased: bool| {
            valid.map(|it| now + it).or(is_leased.then_some(lease_ends))
        };
        let reply = match answer {
            Answer::Yes { valid, is_leased, .. } if request.call != Call::Acquire => {
                Reply::Done(until(valid, is_leased))
            }
            Answer::Yes { token: None, .. } if self.terms.has_tokens => {
                return Err("the system's file says `tokens = true`, but this grant has no token".to_owned());
            }
            Answer::Yes { token: Some(_), .. } if !self.terms.has_tokens => {
                return Err("this grant has a token, but the system's file lacks `tokens = true`".to_owned());
            }
            Answer::Yes { token, valid, is_leased } => {
                let (sender, notices) = channel();
                if request.is_cancelled {
                    self.waiting.push_front(Request::clean_up(request.of.clone()));
                }
                self.losses.note_grant(request.of.clone(), now, self.terms.ttl);
                self.held.insert(request.of, sender);
                Reply::Granted { token, until: until(valid, is_leased), notices }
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
