//! Keeps the start of a machine from delaying the close of a socket in another thread's cluster.
//!
//! A new process has copies of all descriptors until it closes them. Meanwhile, the peer of a socket that is
//! closed here would not notice.

use std::ops::Deref;
use std::os::fd::OwnedFd;
use std::sync::{PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

static FORKS: RwLock<()> = RwLock::new(());

/// Hold this from before a fork until the child has closed its descriptors.
pub(super) fn begin() -> RwLockWriteGuard<'static, ()> {
    FORKS.write().unwrap_or_else(PoisonError::into_inner)
}

fn exclude() -> RwLockReadGuard<'static, ()> {
    FORKS.read().unwrap_or_else(PoisonError::into_inner)
}

/// A descriptor that is closed only while no new process has a copy of it.
#[derive(Debug)]
pub(super) struct Handle(Option<OwnedFd>);

impl From<OwnedFd> for Handle {
    fn from(descriptor: OwnedFd) -> Handle {
        Handle(Some(descriptor))
    }
}

impl Deref for Handle {
    type Target = OwnedFd;

    fn deref(&self) -> &OwnedFd {
        self.0.as_ref().expect("the descriptor is taken only on drop")
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        let _no_forks = exclude();
        self.0 = None;
    }
}
