//! Stands in for a system whose code must not run again, because it hangs or ends the process.

use crate::system::StartedPrograms;
use crate::{ClientContext, NotStarted, Projection, Server, SimSystem, StatedPromises};
use fencepost_check::Property;
use fencepost_lock::AnyLock;
use fencepost_model::{Descriptor, LockKind, Plan, Roster, UnclearReason, UnusedSettings};
use std::rc::Rc;
use std::sync::Arc;

/// The data sheet of a system. Every run with it is unclear.
#[doc(hidden)]
pub struct Halted(pub Arc<dyn SimSystem>);

impl SimSystem for Halted {
    fn descriptor(&self) -> Descriptor {
        self.0.descriptor()
    }

    fn kind(&self) -> LockKind {
        self.0.kind()
    }

    fn stated_promises(&self) -> StatedPromises {
        self.0.stated_promises()
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        self.0.properties()
    }

    fn unused_settings(&self) -> UnusedSettings {
        self.0.unused_settings()
    }

    fn start_programs(&self, _: &Plan, _: &Roster) -> StartedPrograms {
        let reason = "the lock was not run, because it panics, hangs or ends the process";
        Err(NotStarted::new(UnclearReason::NotSimulated(reason.to_owned()), Vec::new()))
    }

    fn server(&self, _: &Plan, _: usize) -> Box<dyn Server> {
        unreachable!("no run starts")
    }

    fn lock(&self, _: ClientContext) -> Rc<dyn AnyLock> {
        unreachable!("no run starts")
    }

    fn projection(&self, _: &Plan, _: &Roster) -> Box<dyn Projection> {
        unreachable!("no run starts")
    }
}
