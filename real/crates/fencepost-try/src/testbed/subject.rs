//! The programs under test, their work, and the outside world that they see.

use super::KeyNames;
use crate::scratch;
use crate::setup::Setup;
use fencepost_findings::obstacles::Failure;
use fencepost_machine::host::ProgramCommand;
use fencepost_wire::http::{Exchange, ServiceRequest, Stub};
use fencepost_wire::postgres::scram::ScramKey;
use fencepost_wire::tls::{Authority, trust_variables};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use tempfile::TempDir;

/// Everything that is needed to start a testbed.
#[derive(Debug)]
pub struct Subject {
    pub setup: Setup,
    /// The work of each copy.
    pub work: Vec<Work>,
    /// The answers to HTTP calls to the outside.
    pub stubs: Vec<Stub>,
    /// The user's own server that answers these calls instead.
    pub mock: Option<ProgramCommand>,
    pub certificates: Certificates,
    /// Whether the databases offer TLS. This is turned on once a program has insisted, because it is slower.
    pub offers_tls: Arc<AtomicBool>,
    pub logins: Logins,
    /// Whether services are started anew for each run, even if they seem to remember nothing.
    pub is_cold: bool,
    /// The requests that the first copy gets after its start, because it keeps their logins in its memory. It then
    /// serves all work. `None` if the copies need no such requests.
    pub prelude: Option<Arc<[Exchange]>>,
    /// Whether the runs start with the tables that the first request creates. This is turned on once that is seen.
    pub keeps_set_up: Arc<AtomicBool>,
    pub key_names: KeyNames,
}

/// The way in which a copy is given its work.
#[derive(Clone, Debug, PartialEq)]
pub enum Work {
    /// The copy is started, works, and ends.
    Run,
    /// The copy is a service and gets a request. `host` and `port` are `None` unless the user named them.
    Request { request: ServiceRequest, host: Option<String>, port: Option<u16> },
    /// The copy is a service, and this command sends it a request.
    Send(ProgramCommand),
    /// The copy is a service, and gets the requests of a session.
    Session,
}

impl Work {
    pub fn of(Exchange { request, host, .. }: &Exchange) -> Work {
        let port = host.as_ref().and_then(|host| host.rsplit_once(':')?.1.parse().ok());
        Work::Request { request: request.clone(), host: host.clone(), port }
    }
}

/// A certificate authority for one test, and the files through which programs trust it.
#[derive(Clone, Debug)]
pub struct Certificates {
    pub(super) authority: Arc<Authority>,
    folder: Arc<TempDir>,
}

const PEM: &str = "authority.pem";
const TRUST_STORE: &str = "authority.jks";

impl Certificates {
    pub fn new() -> io::Result<Certificates> {
        let (authority, folder) = (Authority::new()?, scratch::folder()?);
        std::fs::write(folder.path().join(PEM), authority.certificate_pem())?;
        std::fs::write(folder.path().join(TRUST_STORE), authority.trust_store())?;
        Ok(Certificates { authority: authority.into(), folder: folder.into() })
    }

    pub(super) fn variables(&self) -> Vec<(OsString, OsString)> {
        trust_variables(&self.folder.path().join(PEM), &self.folder.path().join(TRUST_STORE))
    }
}

impl Subject {
    /// Whether the copies stay up between runs.
    pub fn is_service(&self) -> bool {
        !matches!(self.work[0], Work::Run)
    }

    pub fn keeps_set_up(&self) -> bool {
        self.keeps_set_up.load(Ordering::Relaxed)
    }

    pub fn has_session(&self) -> bool {
        self.work[0] == Work::Session
    }

    /// The same test with the second copy twice; `None` unless it has two copies.
    pub fn with_third_copy(&self) -> Option<Subject> {
        let [_, second] = &self.work[..] else { return None };
        let copies = [&self.setup.copies[..], &self.setup.copies[1..]].concat();
        Some(self.with(copies, [&self.work[..], std::slice::from_ref(second)].concat()))
    }

    /// The same test with other copies and other work.
    pub(crate) fn with(&self, copies: Vec<ProgramCommand>, work: Vec<Work>) -> Subject {
        Subject {
            setup: Setup { copies, ..self.setup.clone() },
            work,
            stubs: self.stubs.clone(),
            mock: self.mock.clone(),
            certificates: self.certificates.clone(),
            offers_tls: self.offers_tls.clone(),
            logins: self.logins.clone(),
            is_cold: self.is_cold,
            prelude: self.prelude.clone(),
            keeps_set_up: self.keeps_set_up.clone(),
            key_names: self.key_names.clone(),
        }
    }

    /// The same test with a program as a worker, if this error says that it runs without a port. `None` after other
    /// errors, and if no service would be left.
    pub(crate) fn with_worker_after(&self, error: &io::Error) -> Option<Subject> {
        let worker = &self.setup.copies[error.get_ref()?.downcast_ref::<Failure>()?.copy_without_port()?];
        let services = Vec::from_iter(self.setup.copies.iter().filter(|it| *it != worker).cloned());
        let has_all_work = |count: &usize| self.work.iter().all(|it| self.work[..*count].contains(it));
        let count =
            (services.len().max(2)..=self.work.len()).find(has_all_work).filter(|_| !services.is_empty())?;
        let mut subject =
            self.with(services.into_iter().cycle().take(count).collect(), self.work[..count].to_vec());
        subject.setup.workers.push(worker.clone());
        Some(subject)
    }

    /// Whether two copies are the same program and get the same work.
    pub fn are_alike(&self, one: usize, other: usize) -> bool {
        self.setup.copies[one] == self.setup.copies[other] && self.work[one] == self.work[other]
    }
}

/// The knowledge about logins that all runs of a test share.
#[derive(Clone, Debug, Default)]
pub struct Logins(Arc<Mutex<KnownLogins>>);

#[derive(Debug, Default)]
pub(super) struct KnownLogins {
    /// The users whose client has closed its connection right after the login.
    pub left: BTreeSet<String>,
    /// The users who are asked for their password.
    pub asked: BTreeSet<String>,
    pub keys: Vec<ScramKey>,
}

impl Logins {
    pub(super) fn lock(&self) -> MutexGuard<'_, KnownLogins> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
