//! The lease of a tenure, through which a lock tells the owner of a later deadline or of its loss.

use crate::Notify;
use fencepost_model::Mono;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

/// A held lock's deadline, and whether the lock was lost. The owner's guard shares this with the background
/// renewal task. Clones refer to the same lease.
#[derive(Clone, Default)]
pub struct Lease {
    shared: Rc<Shared>,
}

#[derive(Default)]
struct Shared {
    deadline: Cell<Option<Mono>>,
    lost: Cell<bool>,
    changed: Notify,
    listener: RefCell<Option<Listener>>,
}

type Listener = Box<dyn Fn(LeaseChange)>;

/// A change to a lease, as reported to its listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseChange {
    /// The new deadline; `None` if there is none.
    Renewed(Option<Mono>),
    Lost,
}

impl Lease {
    /// A lease until `deadline` on the owner's monotonic clock. With `None`, it lasts until the
    /// lock is released or lost.
    pub fn until(deadline: Option<Mono>) -> Lease {
        let lease = Lease::default();
        lease.shared.deadline.set(deadline);
        lease
    }

    /// When the lease ends on the owner's monotonic clock; `None` if there is no deadline.
    pub fn deadline(&self) -> Option<Mono> {
        self.shared.deadline.get()
    }

    pub fn is_lost(&self) -> bool {
        self.shared.lost.get()
    }

    /// Sets the deadline without notifying the listener. Use this if the change has already been reported as
    /// the result of a call.
    pub(crate) fn set_deadline(&self, deadline: Option<Mono>) {
        self.shared.deadline.set(deadline);
    }

    /// Tells the owner of a later deadline. Has no effect on a lease that is lost.
    pub fn renew(&self, deadline: Option<Mono>) {
        if !self.is_lost() {
            self.shared.deadline.set(deadline);
            self.notify_listener(LeaseChange::Renewed(deadline));
        }
    }

    /// Tells the owner that the lock is lost. Only the first call has an effect.
    pub fn lose(&self) {
        if !self.shared.lost.replace(true) {
            self.shared.changed.notify_all();
            self.notify_listener(LeaseChange::Lost);
        }
    }

    /// Waits until the owner is told that the lock is lost.
    pub async fn lost(&self) {
        while !self.is_lost() {
            self.shared.changed.notified().await;
        }
    }

    /// Sets the one function that is called at each renewal or loss. It belongs to the guard, so a lock must
    /// not call this.
    #[doc(hidden)]
    pub fn listen(&self, listener: impl Fn(LeaseChange) + 'static) {
        *self.shared.listener.borrow_mut() = Some(Box::new(listener));
    }

    /// Removes the listener, because the guard is closed.
    pub(crate) fn stop_listening(&self) {
        *self.shared.listener.borrow_mut() = None;
    }

    fn notify_listener(&self, change: LeaseChange) {
        if let Some(listener) = &*self.shared.listener.borrow() {
            listener(change);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loss_is_reported_once_and_is_final() {
        let (lease, changes) = (Lease::until(Some(Mono(5))), Rc::new(RefCell::new(Vec::new())));
        let recorded = changes.clone();
        lease.listen(move |change| recorded.borrow_mut().push(change));
        lease.renew(Some(Mono(9)));
        lease.lose();
        lease.lose();
        lease.renew(Some(Mono(12)));
        assert_eq!(*changes.borrow(), [LeaseChange::Renewed(Some(Mono(9))), LeaseChange::Lost]);
        assert_eq!(lease.deadline(), Some(Mono(9)));
    }

    #[test]
    fn a_removed_listener_is_not_called() {
        let (lease, changes) = (Lease::default(), Rc::new(Cell::new(0)));
        let recorded = changes.clone();
        lease.listen(move |_| recorded.set(recorded.get() + 1));
        lease.stop_listening();
        lease.lose();
        assert_eq!(changes.get(), 0);
        assert!(lease.is_lost());
    }
}
