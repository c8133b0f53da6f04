//! Keeps the programs of a test away from the user's network and files, as far as this machine allows.

use crate::scratch;
use fencepost_machine::files::{FileSource, Files};
use fencepost_machine::seal::{OutsideNetwork, Overlays, enter_private_network};
use std::io;

/// The protection of a test. By default there is only the tracer's check of each network call.
#[derive(Clone, Debug, Default)]
pub struct Seal {
    pub files: FileSource,
    /// Leads to the databases that the user has named.
    pub outside: OutsideNetwork,
    pub has_private_network: bool,
}

impl Seal {
    /// Moves the calling thread into the namespaces that are wanted, if the kernel allows them. The test has to
    /// run on this thread, or on threads that it starts afterwards.
    pub fn enter(wants_network: bool, wants_files: bool) -> io::Result<Seal> {
        let mut seal = Seal::default();
        if wants_files {
            let folder = scratch::folder()?.keep().canonicalize()?;
            seal.files = match Overlays::new(&folder) {
                Ok(overlays) => FileSource::Private(overlays),
                Err(_) => FileSource::Same(Files::Guarded(folder)),
            };
        }
        if let Some(Ok(outside)) = wants_network.then(enter_private_network) {
            (seal.outside, seal.has_private_network) = (outside, true);
        }
        Ok(seal)
    }

    pub fn has_private_files(&self) -> bool {
        matches!(self.files, FileSource::Private(_))
    }
}
