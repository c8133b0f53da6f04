//! The simulated kernel that hosts the lock files, either locally or as an NFS server.

use super::flocks::Flock;
use super::port::{CallResult, FileCall, FileRequest};
use fencepost_model::{
    EndReason, FaultKind, Mode, Mono, ProcessId, RowChange, Span, StoreValue, TcpSchedule,
};
use fencepost_sim::{ConnectionId, DeathCause, Operation, Pid, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// The timer for the end of the grace period. Those of the flocks have the number 0.
const GRACE_ENDS: u32 = 1;

words! {
    /// Where the file is.
    pub enum Mount {
        /// all clients are processes on the machine that has the file
        Local = "local",
        /// each client has its own machine, and mounts the file with NFS 4
        Nfs = "nfs",
        /// the same with the option `nolock` or `local_lock`: each machine keeps its own locks
        NfsWithoutLocks = "nfs-nolock",
    }
}

pub(crate) struct FileSystemRules {
    pub mount: Mount,
    /// The lease time of NFS, which is also its grace period after a restart.
    pub lease: Span,
    /// Time from the death of a process until its files are closed.
    pub close_after: Span,
    /// The schedule on which an NFS client resends an unanswered lease renewal.
    pub tcp: TcpSchedule,
}

impl FileSystemRules {
    /// The interval between NFS lease renewals: two thirds of the lease, as in Linux
    /// (`nfs4_schedule_state_renewal`).
    pub fn renewal(&self) -> Span {
        Span(self.lease.0 / 3 * 2)
    }
}

pub(crate) struct FileServer {
    rules: FileSystemRules,
    files: BTreeMap<Arc<str>, File>,
    inodes: u64,
    handles: BTreeMap<u64, HandleState>,
    flocks: Vec<Flock>,
    /// The end of the NFS grace period after a restart. Until then no new locks are granted, so that clients
    /// can reclaim theirs.
    grace_ends: Mono,
}

#[derive(Clone)]
struct File {
    inode: u64,
    /// The process and handle that created the file with `O_EXCL`, if any.
    creator: Option<(Pid, u64)>,
}

#[derive(Default)]
struct HandleState {
    /// The inode that this handle has open. It may have been unlinked since.
    inode: u64,
    sequence: u64,
    /// The result of the last call, in case it is sent again.
    result: Option<CallResult>,
}

fn created(handle: u64) -> RowChange {
    RowChange::Created { value: StoreValue::Opaque(handle | 1), lives: None }
}

impl FileServer {
    pub fn new(rules: FileSystemRules) -> FileServer {
        let (files, handles) = (BTreeMap::new(), BTreeMap::new());
        FileServer { rules, files, inodes: 0, handles, flocks: Vec::new(), grace_ends: Mono(0) }
    }

    fn execute(
        &mut self,
        world: &mut ServerContext<'_>,
        from: &ReplyTo,
        request: &FileRequest,
    ) -> CallResult {
        let FileRequest { pid, ref path, handle, .. } = *request;
        let is_done = match request.call {
            FileCall::Open => {
                self.create(path, None);
                self.handles.entry(handle).or_default().inode = self.files[path].inode;
                true
            }
            FileCall::Flock(mode) => self.flock(world, from, request, mode),
            FileCall::Close => {
                let place = self.flocks.iter().position(|flock| flock.handle == handle);
                if let Some(place) = place {
                    world.report_row(
                        &self.flocks.remove(place).row(),
                        RowChange::Removed { reason: EndReason::Deleted },
                    );
                }
                place.is_some()
            }
            FileCall::CreateExclusive => {
                let is_new = self.create(path, Some((pid, handle)));
                world.report_row(path, if is_new { created(handle) } else { RowChange::Attempted });
                is_new
            }
            FileCall::Read => match self.files.get(path).and_then(|file| file.creator) {
                Some((pid, by)) => return CallResult::Creator { pid, is_caller: by == handle },
                None => false,
            },
            FileCall::Signal(other) => {
                (self.rules.mount == Mount::Local || other.host == pid.host) && world.is_running(other)
            }
            FileCall::Unlink => self.unlink(world, path),
        };
        if is_done { CallResult::Done } else { CallResult::Failed }
    }

    /// Creates the file. Returns `false` if it already exists.
    fn create(&mut self, path: &Arc<str>, creator: Option<(Pid, u64)>) -> bool {
        let is_new = !self.files.contains_key(path);
        if is_new {
            self.inodes += 1;
            self.files.insert(path.clone(), File { inode: self.inodes, creator });
        }
        is_new
    }

    fn unlink(&mut self, world: &mut ServerContext<'_>, path: &Arc<str>) -> bool {
        let Some(file) = self.files.remove(path) else { return false };
        if let Some((creator, _)) = file.creator {
            let reason = if world.is_running(creator) { EndReason::Deleted } else { EndReason::SessionEnded };
            world.report_row(path, RowChange::Removed { reason });
        }
        true
    }

    fn flock(
        &mut self,
        world: &mut ServerContext<'_>,
        from: &ReplyTo,
        request: &FileRequest,
        mode: Mode,
    ) -> bool {
        let mut key = format!("{}#{}", request.path, self.handles[&request.handle].inode);
        if self.rules.mount == Mount::NfsWithoutLocks {
            key = format!("{key}@{}", request.pid.host.0);
        }
        if world.mono() < self.grace_ends
            || self.flocks.iter().any(|flock| *flock.key == key && flock.mode.conflicts(mode))
        {
            return false;
        }
        let mut flock = Flock::new(key.into(), mode, request.handle, request.pid, from.clone());
        flock.start(world, &self.rules, self.rules.renewal());
        world.report_row(&flock.row(), created(request.handle));
        self.flocks.push(flock);
        true
    }

    /// Renews NFS leases that are due, and removes the locks of dead processes and of machines whose lease
    /// has expired.
    fn sweep_flocks(&mut self, world: &mut ServerContext<'_>) {
        world.by_itself();
        self.flocks.retain_mut(|flock| {
            let survives = flock.survives(world, &self.rules);
            if !survives {
                world.report_row(&flock.row(), RowChange::Removed { reason: EndReason::SessionEnded });
                self.handles.entry(flock.handle).or_default().result = None;
            }
            survives
        });
    }
}

impl Server for FileServer {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        if boot == StartKind::First {
            return;
        }
        world.report_up(false);
        if self.rules.mount == Mount::Nfs {
            self.grace_ends = world.mono() + self.rules.lease;
            if world.skips_idle() {
                world.timer(self.grace_ends, GRACE_ENDS);
            }
        }
        self.flocks.iter_mut().for_each(|flock| flock.start(world, &self.rules, Span::ZERO));
        self.sweep_flocks(world);
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let request: FileRequest = *body.downcast().expect("clients send a `FileRequest`");
        self.sweep_flocks(world);
        let state = self.handles.entry(request.handle).or_default();
        if request.sequence < state.sequence || !world.is_running(request.pid) {
            return;
        }
        let creates = matches!(request.call, FileCall::Open | FileCall::CreateExclusive)
            && !self.files.contains_key(&request.path);
        if (creates || matches!(request.call, FileCall::Unlink)) && world.turns_away(&from, creates) {
            return;
        }
        world.on_behalf_of(&from);
        let known = state.result.filter(|_| request.sequence == state.sequence);
        let result = known.unwrap_or_else(|| self.execute(world, &from, &request));
        let state = self.handles.entry(request.handle).or_default();
        (state.sequence, state.result) = (request.sequence, Some(result));
        world.reply(&from, result);
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        if timer == GRACE_ENDS {
            world.end_idle_period();
        }
        self.sweep_flocks(world);
    }

    fn disconnected(&mut self, world: &mut ServerContext<'_>, _client: ProcessId, _connection: ConnectionId) {
        self.sweep_flocks(world);
    }

    fn offers(&self, kind: FaultKind) -> bool {
        kind.is_about_data()
    }

    fn back_up(&self) -> Option<Rc<dyn Any>> {
        Some(Rc::new(self.files.clone()))
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        // A lock stays on the inode of a deleted file, where no new client finds it. Restored files get new inodes.
        self.files = operation.restored(world.me()).cloned().unwrap_or_default();
        for file in self.files.values_mut() {
            self.inodes += 1;
            file.inode = self.inodes;
        }
        true
    }

    /// A crash loses nothing: files are on disk, and clients reclaim their locks during the NFS grace period.
    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {}
}
