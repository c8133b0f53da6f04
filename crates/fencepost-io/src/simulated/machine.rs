//! The simulated machine as tasks see it. They must be `Send`, so they queue their calls instead of touching the world.

use super::disk::{Disk, SyncRequest};
#[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
use super::raw_socket::RawSockets;
use super::socket::{Route, Stream};
use fencepost_model::OpTag;
use fencepost_sim::ServerContext;
use std::cell::{Cell, RefCell};
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

thread_local! {
    static CURRENT: RefCell<Option<Arc<Machine>>> = const { RefCell::new(None) };
    /// Whether `CURRENT` is set. Unlike that, it can be read while a thread starts or ends.
    static IS_ENTERED: Cell<bool> = const { Cell::new(false) };
}

pub(crate) type Answer<T> = oneshot::Sender<io::Result<T>>;

/// The effect of a call on files.
pub(crate) type Work = Box<dyn FnOnce(&Machine, &mut ServerContext<'_>) + Send>;

/// A task's request to the kernel of its machine.
pub(crate) enum Call {
    Listen(SocketAddr, mpsc::UnboundedSender<Stream>, Answer<SocketAddr>),
    Connect(SocketAddr, Answer<Stream>),
    /// No bytes mean that the stream is shut down for writing.
    Write(Route, Vec<u8>),
    Close(Route),
    /// Gives up the connections that nobody waits for any more.
    CancelConnects,
    Blocking(Work),
    Sync(SyncRequest, Answer<()>),
    Attempt(u64, OpTag),
    Report(Box<dyn FnOnce(&mut ServerContext<'_>) + Send>),
    /// The server's main function has returned, as this text says.
    Exit(String),
    NotSimulated(&'static str),
}

impl Call {
    /// Whether serving the call surely gives no task anything to do.
    pub(super) const fn wakes_nobody(&self) -> bool {
        matches!(
            self,
            Call::Write(Route::Link(_), _)
                | Call::Blocking(_)
                | Call::Sync(..)
                | Call::Attempt(..)
                | Call::Report(_)
        )
    }
}

/// One life of a simulated process.
pub(crate) struct Machine {
    /// The `Instant` at which the machine's monotonic clock read zero.
    pub zero: Instant,
    /// See [`Plan::has_harsh_io`](fencepost_model::Plan::has_harsh_io).
    pub is_harsh: bool,
    disk: Arc<Mutex<Disk>>,
    /// The calls since the host last looked.
    calls: Mutex<Vec<Call>>,
    /// Spares the host the lock while there are none.
    has_calls: AtomicBool,
    #[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
    raw_sockets: Mutex<RawSockets>,
    /// Spares `epoll_wait` that lock in a process that has never opened one.
    #[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
    has_raw_sockets: AtomicBool,
}

/// A guard for which a machine is the current one.
pub(super) struct Entered;

impl Machine {
    pub(super) fn new(zero: Instant, disk: Arc<Mutex<Disk>>) -> Arc<Machine> {
        let is_harsh = disk.lock().unwrap_or_else(PoisonError::into_inner).is_harsh;
        Arc::new(Machine {
            zero,
            is_harsh,
            disk,
            calls: Mutex::default(),
            has_calls: AtomicBool::new(false),
            #[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
            raw_sockets: Mutex::default(),
            #[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
            has_raw_sockets: AtomicBool::new(false),
        })
    }

    /// The machine whose code is running; `None` outside a simulated run.
    pub fn current() -> Option<Arc<Machine>> {
        Machine::is_entered().then(|| CURRENT.with_borrow(Option::clone)).flatten()
    }

    pub(super) fn is_entered() -> bool {
        IS_ENTERED.get()
    }

    pub(super) fn enter(self: &Arc<Machine>) -> Entered {
        CURRENT.set(Some(self.clone()));
        IS_ENTERED.set(true);
        Entered
    }

    pub fn disk(&self) -> MutexGuard<'_, Disk> {
        self.disk.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn calls(&self) -> MutexGuard<'_, Vec<Call>> {
        self.has_calls.store(true, Relaxed);
        self.calls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Exchanges the queued calls for an empty list, whose memory is then reused.
    pub(super) fn take_calls(&self, empty: &mut Vec<Call>) {
        if self.has_calls.load(Relaxed) {
            std::mem::swap(&mut *self.calls(), empty);
            self.has_calls.store(false, Relaxed);
        }
    }

    pub fn call(&self, call: Call) {
        self.calls().push(call);
    }

    /// Makes a call, and waits for its answer.
    pub async fn ask<T>(&self, call: impl FnOnce(Answer<T>) -> Call) -> io::Result<T> {
        let (answer, answered) = oneshot::channel();
        self.call(call(answer));
        answered.await.map_err(io::Error::other)?
    }
}

#[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
impl Machine {
    pub(super) fn raw_sockets(&self) -> MutexGuard<'_, RawSockets> {
        self.has_raw_sockets.store(true, Relaxed);
        self.raw_sockets.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The next event of a socket that the running process has opened through libc.
    pub(super) fn next_socket_event() -> Option<libc::epoll_event> {
        CURRENT.with_borrow(|current| {
            current.as_ref().filter(|it| it.has_raw_sockets.load(Relaxed))?.raw_sockets().next_event()
        })
    }
}

impl std::fmt::Debug for Machine {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("simulated")
    }
}

impl Drop for Entered {
    fn drop(&mut self) {
        IS_ENTERED.set(false);
        CURRENT.take();
    }
}

/// Makes a call if a simulated machine is running.
pub(crate) fn report(call: impl FnOnce() -> Call) {
    if let Some(machine) = Machine::current() {
        machine.call(call());
    }
}
