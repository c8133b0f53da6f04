//! Applies committed entries to the state machine, and takes and restores snapshots.

use super::journal;
use super::membership::Membership;
use super::message::{LogAnswer, LogAnswerOf, Proposal};
use super::record::StoredSnapshot;
use super::server::digest_of;
use super::sessions::{CommandDecision, Sessions};
use super::{AppliedEntry, LogServer, StateMachine, to_bytes};
use fencepost_model::LogChange;
use fencepost_sim::ServerContext;
use raft::Ready;

impl<M: StateMachine> LogServer<M> {
    /// Applies entries in order, reports the row changes, and replies to the clients that wait.
    pub(super) fn apply(&mut self, world: &mut ServerContext<'_>, entries: Vec<raft::eraftpb::Entry>) {
        for entry in entries {
            let within = self.raft_node().term();
            self.applied = entry.index;
            world.by_itself();
            world.report_log_change(LogChange::Applied {
                index: entry.index,
                digest: digest_of(&entry.data),
                within,
            });
            // The only entry that fails to parse is the empty one that a new Raft leader appends to commit
            // earlier entries.
            let answer = match postcard::from_bytes(&entry.data) {
                Ok(proposal) => self.apply_one(world, entry.index, proposal),
                Err(_) => LogAnswer::Deposed,
            };
            self.start_own_timers(world);
            if let Some(from) = self.leading.take_waiting_client(world, entry.index, entry.term) {
                world.reply(&from, answer);
            }
        }
        world.by_itself();
    }

    fn start_own_timers(&mut self, world: &mut ServerContext<'_>) {
        let Some(timers) = &mut self.own_timers else { return };
        let wanted = self.machine.deadlines_of_every_member();
        if !wanted.is_empty() {
            timers.sync_with(wanted, world.mono());
        }
    }

    fn apply_one(
        &mut self,
        world: &mut ServerContext<'_>,
        index: u64,
        proposal: Proposal<M::Command>,
    ) -> LogAnswerOf<M> {
        let decision = match self.settings.defects.forgets_sessions {
            true => CommandDecision::Apply,
            false => self.sessions.decide(index, &proposal),
        };
        match decision {
            CommandDecision::Apply => {}
            CommandDecision::AlreadyApplied(answer) => return LogAnswer::Done(answer),
            CommandDecision::Cancelled => return LogAnswer::Cancelled,
            CommandDecision::NoSession => return LogAnswer::NoSession,
        }
        let (name, command) = match proposal {
            Proposal::Open => {
                self.sessions.open(index);
                return LogAnswer::Opened(index);
            }
            Proposal::Call { name, command, .. } | Proposal::Plain { name, command } => (Some(name), command),
            Proposal::Own(command) => (None, command),
            Proposal::Operator(number) => {
                self.apply_step(world, number);
                return LogAnswer::Deposed;
            }
        };
        let ended = self.machine.ended_by(&command);
        let too_early = ended.and_then(|deadline| self.leading.deadlines.remaining(deadline, world.mono()));
        let mut entry =
            AppliedEntry { index, name, too_early, may_repeat: self.cluster.may_go_back, rows: Vec::new() };
        if let Some((check, name)) = self.machine.health_check_of(&command, entry.fresh_id()).zip(name) {
            self.health_checks.add(check, name);
        }
        let answer = self.machine.apply(command, &mut entry);
        for (cause, key, change) in entry.rows {
            match cause {
                Some(name) => world.on_behalf_of_named((name.session, name.sequence)),
                None => world.by_itself(),
            }
            world.report_row(&key, change);
        }
        world.by_itself();
        if let Some(name) = name {
            self.sessions.answered(name, answer.clone());
        }
        LogAnswer::Done(answer)
    }

    /// Takes a snapshot if `snapshot_every` entries were applied since the last one, and drops the
    /// log before it. A few entries are kept, for members that lag a little.
    pub(super) fn compact(&mut self, world: &mut ServerContext<'_>) {
        let (applied, every) = (self.applied, self.settings.snapshot_every);
        // A new member takes only a snapshot that lists it.
        let has_new_members = std::mem::take(&mut self.cluster.has_changed);
        if applied < self.raft_node().storage().stored_snapshot().index + every && !has_new_members {
            return;
        }
        world.report_log_change(LogChange::Snapshotted);
        let (data, voters) = (self.snapshot(), self.cluster.membership.voters.clone());
        self.raft_node().storage().set_voters(voters);
        self.raft_node().storage().compact(applied, data, every / 4);
        journal::rewrite(world, self.raft_node().storage());
    }

    /// Installs the snapshot that a leader sent because it no longer has the entries that this
    /// member lacks.
    pub(super) fn install(&mut self, world: &mut ServerContext<'_>, ready: &Ready) {
        let metadata = ready.snapshot().get_metadata();
        let (index, term) = (metadata.index, metadata.term);
        let data = ready.snapshot().data.to_vec();
        self.cluster.membership = self.restore(&data);
        self.raft_node().storage().set_voters(metadata.get_conf_state().voters.clone());
        self.applied = index;
        self.raft_node().storage().install(StoredSnapshot { index, term, data });
        world.report_log_change(LogChange::Installed { index, term });
    }

    /// The replicated state. It lists the members only once they have changed.
    pub(super) fn snapshot(&self) -> Vec<u8> {
        let mut data = to_bytes(&(&self.sessions, self.machine.snapshot()));
        if self.cluster.membership != self.cluster.first {
            data.extend(to_bytes(&self.cluster.membership));
        }
        data
    }

    /// Restores the state machine and its sessions, and returns the members. An empty snapshot gives the initial state.
    pub(super) fn restore(&mut self, snapshot: &[u8]) -> Membership {
        if snapshot.is_empty() {
            self.sessions = Sessions::default();
            self.machine.restore(&[]);
            return self.cluster.configured.clone();
        }
        let ((sessions, state), members): ((_, Vec<u8>), _) =
            postcard::take_from_bytes(snapshot).expect("a member has written the snapshot");
        self.sessions = sessions;
        self.machine.restore(&state);
        postcard::from_bytes(members).unwrap_or_else(|_| self.cluster.first.clone())
    }
}
