//! Logs in the clients of PostgreSQL that refuse a server which asks for no password.
//!
//! Other clients may have no password at all. So a user is asked only after a test has failed, in which a client of
//! that user left right after its login.

use super::connection::Reply;
use super::{Message, Subject, Testbed};
use fencepost_findings::troubles::Problem;
use fencepost_wire::Request;
use fencepost_wire::postgres::scram::{ScramKey, ScramLogin, ScramProof, ScramStep};
use fencepost_wire::protocol::POSTGRES;
use std::io;
use std::sync::atomic::Ordering;

impl Subject {
    /// Runs a search. If it fails after a client has refused a server without TLS or without a password, it runs again
    /// with these.
    pub(crate) fn with_retries<T, E>(
        &self,
        mut search: impl FnMut() -> io::Result<Result<T, E>>,
    ) -> io::Result<Result<T, E>> {
        let mut offered_tls = self.offers_tls.load(Ordering::Relaxed);
        let mut result = search();
        while !matches!(result, Ok(Ok(_))) && !self.setup.stop.is_raised() {
            let mut logins = self.logins.lock();
            let (needs_password, keys) = (logins.asked != logins.left, logins.keys.len());
            logins.asked = logins.left.clone();
            drop(logins);
            let needs_tls = !offered_tls && self.offers_tls.load(Ordering::Relaxed);
            if !needs_password && !needs_tls {
                break;
            }
            offered_tls = true;
            self.offers_tls.store(true, Ordering::Relaxed);
            let next = search();
            // If no client has given a password, it had left for another reason, which the first failure shows.
            if needs_tls || matches!(next, Ok(Ok(_))) || self.logins.lock().keys.len() > keys {
                result = next;
            }
        }
        result
    }
}

impl Testbed {
    /// Sends a request on its way, unless it is a login whose user has to give a password first.
    pub(super) fn transmit_request(&mut self, id: usize, request: Request) {
        let owner = self.owner_of(id, request.statement.as_ref());
        let Some(connection) = self.connections.get_mut(&id) else { return };
        connection.owner = owner;
        let login = request.login.as_ref().filter(|_| connection.speaks(&POSTGRES));
        connection.has_only_logged_in = login.is_some();
        connection.login = login.cloned().or(connection.login.take());
        if login.is_some_and(|login| self.subject.logins.lock().asked.contains(&login.user)) {
            let bytes = ScramLogin::offer(connection.has_tls());
            connection.scram = Some((ScramLogin::default(), request));
            self.transmit(id, Message::Reply(Reply { bytes, closes: false }));
        } else {
            self.transmit(id, Message::Request(request, owner));
        }
    }

    /// Takes bytes from a client that has been asked for its password.
    pub(super) fn continue_login(&mut self, id: usize, bytes: &[u8]) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let Some((mut scram, startup)) = connection.scram.take() else { return };
        let (role, address, owner) = (connection.role, connection.address(), connection.owner);
        let answer = match scram.receive(bytes) {
            ScramStep::Reply(bytes) => {
                connection.scram = Some((scram, startup));
                return self.transmit(id, Message::Reply(Reply { bytes, closes: false }));
            }
            ScramStep::Verify(proof) => self.find_key(id, &proof).map(|key| proof.answer(&key)),
            ScramStep::Close => None,
        };
        let Some(bytes) = answer else {
            self.trouble(role, Problem::Login(address));
            return self.hang_up(id);
        };
        self.transmit(id, Message::Reply(Reply { bytes, closes: false }));
        self.transmit(id, Message::Request(startup, owner));
    }

    /// Finds the hash of the password. The client keeps it in its memory, to check the server's answer.
    fn find_key(&self, id: usize, proof: &ScramProof) -> Option<ScramKey> {
        let keys = &mut self.subject.logins.lock().keys;
        keys.iter().copied().find(|key| proof.fits(key)).or_else(|| {
            let key = self.host.find_key(self.connections[&id].socket.peer()?, &|key| proof.fits(key))?;
            keys.push(key);
            Some(key)
        })
    }

    /// Notes that the program has closed a connection, in case that it has refused the login.
    pub(super) fn note_leaving(&self, id: usize) {
        let connection = self.connections.get(&id).filter(|it| it.has_only_logged_in);
        self.subject
            .logins
            .lock()
            .left
            .extend(connection.and_then(|it| Some(it.login.as_ref()?.user.clone())));
    }
}
