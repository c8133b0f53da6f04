//! Runs the stores that the user starts with a command.
//!
//! Their data can be neither read nor restored. So a testbed with a store serves a single run, and `--before` runs
//! again for each.

use super::{NAP, Role, Testbed};
use crate::scratch;
use fencepost_findings::troubles::Problem;
use fencepost_machine::files::{FileSource, Files, shown};
use fencepost_machine::host::{Footprint, ProgramCommand, ProgramExit};
use fencepost_model::Span;
use std::io;
use std::net::SocketAddr;

/// The machines of the stores begin here, above those of the copies.
const FIRST_MACHINE: usize = 100;
/// The time that a store gets to finish its start and to open further ports, once it listens.
const SETTLING: Span = Span::from_millis(500);

impl Testbed {
    /// Whether a lock may be in a server whose data cannot be read.
    pub fn has_stores(&self) -> bool {
        !self.subject.setup.stores.is_empty() || self.subject.setup.has_opaque_server()
    }

    /// Starts each store with an empty folder as its `TMPDIR`, and waits until it listens.
    pub(super) fn start_stores(&mut self) -> io::Result<()> {
        let commands = self.subject.setup.stores.clone();
        for (index, text) in commands.iter().enumerate() {
            let folder = match &self.files {
                FileSource::Same(Files::Guarded(writable)) => tempfile::tempdir_in(writable)?,
                _ => scratch::folder()?,
            };
            // The shell sets the variable, because the tracer replaces it if files are guarded.
            let script = format!("export TMPDIR=\"$1\"; shift; {text}");
            let mut command = ProgramCommand::new(&["sh", "-c", &script, "sh"]);
            command.arguments.push(folder.path().into());
            self.store_folders.push(folder);
            let machine = FIRST_MACHINE + index + commands.len() * self.variation as usize;
            self.launch(Role::Store(index), &command, machine)?;
            self.await_listener(Role::Store(index))?;
            self.wait(SETTLING)?;
        }
        Ok(())
    }

    /// The listeners of all stores, each with the port that programs see and its real address.
    pub(super) fn store_listeners(&self) -> Vec<(u16, SocketAddr)> {
        let stores = self.programs.iter().filter(|(role, _)| matches!(role, Role::Store(_)));
        stores.flat_map(|(_, program)| self.host.listeners(program.id)).collect()
    }

    /// The real address of the store behind this port; `None` if no store listens there.
    pub(super) fn store_at(&self, port: u16) -> Option<SocketAddr> {
        self.store_listeners().into_iter().find(|(own, _)| *own == port).map(|(_, address)| address)
    }

    /// Reports the stores and workers that have ended, and whatever else could not be controlled in them.
    pub(super) fn check_helpers(&mut self) {
        for role in (0..self.subject.setup.stores.len()).map(Role::Store).chain(self.workers()) {
            self.collect_troubles(role);
            if let Some(exit) = self.host.exit_of(self.programs[&role].id) {
                let (ProgramExit::Code(code) | ProgramExit::Signal(code)) = exit;
                let (is_signal, line) =
                    (exit == ProgramExit::Signal(code), self.programs[&role].last_line.clone());
                self.is_spent = true;
                self.trouble(role, Problem::Ended { code, is_signal, line });
            }
        }
    }

    /// Reports a store that has changed a file which the next run would find.
    pub(super) fn check_store_files(&mut self, store: usize, footprint: &Footprint) {
        let folder = self.store_folders[store].path().canonicalize().unwrap_or_default();
        let lasting = footprint.files.iter().find(|path| !path.starts_with(&folder));
        if let Some(path) = lasting.filter(|_| !matches!(self.files, FileSource::Private(_))) {
            self.trouble(Role::Store(store), Problem::LastingFile(shown(path).to_string()));
        }
    }

    /// Lets a long time pass on all clocks, because a store may measure its leases with a monotonic one. All
    /// timers fire late, and more and more seldom unless a service has to keep its sessions alive.
    pub fn idle(&mut self, time: Span) -> io::Result<()> {
        let (end, mut nap) = (self.host.now() + time, NAP);
        while self.host.now() < end && !self.is_overfull() {
            let length = end.since(self.host.now()).min(nap);
            self.dozing = Some((self.host.now() + length, Role::Command));
            let waited = self.wait(length);
            self.dozing = None;
            waited?;
            nap = if self.subject.is_service() { nap } else { nap.saturating_mul(2) };
        }
        Ok(())
    }
}
