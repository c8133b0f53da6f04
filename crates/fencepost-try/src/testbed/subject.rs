//! The programs under test, their work, and the outside world that they see.

use crate::scratch;
use crate::setup::Setup;
use fencepost_machine::host::ProgramCommand;
use fencepost_wire::http::{ServiceRequest, Stub};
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
    pub offers_tls: AtomicBool,
    pub logins: Logins,
    /// Whether services are started anew for each run, even if they seem to remember nothing.
    pub is_cold: bool,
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

    /// The same test with the second copy twice; `None` unless it has two copies.
    pub fn with_third_copy(&self) -> Option<Subject> {
        let [_, second] = &self.work[..] else { return None };
        let mut setup = self.setup.clone();
        setup.copies.push(setup.copies[1].clone());
        Some(Subject {
            setup,
            work: [&self.work[..], std::slice::from_ref(second)].concat(),
            stubs: self.stubs.clone(),
            mock: self.mock.clone(),
            certificates: self.certificates.clone(),
            offers_tls: self.offers_tls.load(Ordering::Relaxed).into(),
            logins: self.logins.clone(),
            is_cold: self.is_cold,
        })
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
