//! A user's own condition over the states of all servers.

use std::any::{Any, TypeId};
use std::sync::Arc;

/// The last state that one server has reported.
#[derive(Debug)]
#[non_exhaustive]
pub struct ReportedState<'a, T: ?Sized> {
    /// The index of the server.
    pub server: usize,
    /// Whether the process that reported the state still lives.
    pub is_alive: bool,
    pub state: &'a T,
}

type Check = dyn Fn(&[ReportedState<'_, dyn Any>]) -> Result<(), String> + Send + Sync;

#[doc(hidden)]
#[derive(Clone)]
pub struct Invariant {
    pub name: &'static str,
    /// The type of the states that it is about.
    pub(crate) about: TypeId,
    pub(crate) check: Arc<Check>,
}

impl Invariant {
    pub(crate) fn new<T: Any>(
        name: &'static str,
        check: impl Fn(&[ReportedState<'_, T>]) -> Result<(), String> + Send + Sync + 'static,
    ) -> Invariant {
        let check: Arc<Check> = Arc::new(move |all| {
            let typed = all.iter().filter_map(|&ReportedState { server, is_alive, state }| {
                Some(ReportedState { server, is_alive, state: state.downcast_ref()? })
            });
            check(&Vec::from_iter(typed))
        });
        Invariant { name, about: TypeId::of::<T>(), check }
    }
}

impl std::fmt::Debug for Invariant {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name)
    }
}
