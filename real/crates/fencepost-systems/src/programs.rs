//! The processes of a run: starts them, hands them events, and sorts what they do.

use crate::commands::{Command, Commands};
use crate::descriptor::TTL;
use crate::file::CheckedSystem;
use crate::folders::{self, Folders};
use crate::placeholders::{self, OWN, fill};
use crate::streams::Streams;
use fencepost_disk::PowerCut;
use fencepost_machine::host::{ProgramCommand, ProgramExit, UncontrolledAction, host_and_port};
use fencepost_machine::{
    ClockReading, Cluster, MachineId, MachineInput, MachineOutput, RoundTrips, StreamId,
};
use fencepost_model::{
    Call, Cause, Digest, DrawPurpose, Mono, Origin, Plan, ProcessId, ProcessRole, ProgramFailure,
    ProgramFlaw, Roster, Span, TcpSchedule, UnclearReason,
};
use fencepost_sim::Interruption;
use std::collections::{BTreeMap, VecDeque};
use std::hash::Hash;
use std::path::PathBuf;
use std::sync::Arc;
use std::{fs, io};

/// The number of lines that a failure shows of the program that failed.
pub(crate) const LAST_LINES: usize = 5;
/// The most events that a machine may need within one second of its clock. More would keep a run from ending.
const STEPS_PER_SECOND: u32 = 100_000;

/// Linux writes to the disk by itself what has waited for about this long.
const WRITE_BACK_SECONDS: u64 = 30;

/// Programs seed their random numbers with the time, and no two real machines agree to the nanosecond. So each clock is
/// ahead by up to this much.
const MAX_LEAD: Span = Span::from_micros(10);

/// The reason why a run cannot go on.
#[derive(Clone)]
pub(crate) enum Stop {
    /// A program has misbehaved.
    Failed(Box<ProgramFailure>),
    /// The program cannot be run or observed here.
    Unobserved(Box<ProgramFailure>),
}

impl Stop {
    pub fn before_the_run(self) -> UnclearReason {
        let (Stop::Failed(mut failure) | Stop::Unobserved(mut failure)) = self;
        failure.what.insert_str(0, "the system did not start: ");
        UnclearReason::ProgramFailed(failure)
    }
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Stop {
        Stop::Unobserved(ProgramFailure::new(
            format!("the system cannot run in virtual time: {error}"),
            Vec::new(),
        ))
    }
}

/// Something that a program has done.
pub(crate) enum Output {
    /// A line for people. `leads` means that a server has said with it that it is the leader.
    Printed {
        line: String,
        leads: bool,
    },
    /// A line of a client's standard output.
    Said(String),
    /// An event for the other end of this stream. The first one of a stream is `Connect`.
    Sent(StreamId, MachineInput),
    Datagram(ProcessId, MachineInput),
    /// TCP has given up this end of a connection.
    TimedOut(StreamId),
    Sync,
    /// A write or a sync has failed, in the story's words.
    DiskError(String),
    /// A program has ended. This is its failure, unless a disk error or an emptied disk excuses it.
    Ended(Stop),
    /// The run cannot go on. This follows the last lines of the program.
    Stopped(Stop),
    /// The command `prepare` has ended with success.
    Prepared,
}

/// The work for which the machines are set up.
#[derive(Clone, Copy)]
pub(crate) enum Purpose<'a> {
    /// The servers run their commands `prepare`, alike for all seeds.
    Prepare,
    /// A run, whose servers begin with these folders.
    Run(&'a Folders),
}

struct Program {
    name: Arc<str>,
    is_server: bool,
    machine: MachineId,
    /// `None` if it has nothing to prepare.
    command: Option<ProgramCommand>,
    files: Vec<(String, String)>,
    /// The archive of its prepared folder, which has the files too.
    prepared: Option<Arc<[u8]>>,
    last_lines: VecDeque<String>,
    /// The nanoseconds by which its clocks are ahead.
    lead: u64,
    /// A second of the monotonic clock, and the number of events in it.
    steps: (u64, u32),
}

impl Program {
    fn clocks(&self, now: ClockReading) -> ClockReading {
        ClockReading { mono: now.mono + self.lead, wall: now.wall.saturating_add(self.lead as i64) }
    }
}

pub(crate) struct Programs {
    cluster: Cluster,
    all: BTreeMap<ProcessId, Program>,
    leader_text: Option<String>,
    is_preparing: bool,
    /// Twice the median latency of the scenario.
    usual_round_trip: Span,
    tcp_schedule: TcpSchedule,
    pub streams: Streams,
    pub commands: Commands,
}

impl Programs {
    /// Sets up a machine for each server, each client and the probe.
    pub fn new(
        system: &CheckedSystem,
        plan: &Plan,
        roster: &Roster,
        purpose: Purpose<'_>,
    ) -> io::Result<Programs> {
        let is_preparing = matches!(purpose, Purpose::Prepare);
        let mut cluster =
            Cluster::new(if is_preparing { 0 } else { plan.key.0 ^ plan.key.1 }, Interruption::flag())?;
        let (mut machines, mut values) = (Vec::new(), BTreeMap::new());
        for (index, entry) in (0..).zip(&roster.processes).filter(|(_, it)| it.role != ProcessRole::Resource)
        {
            let machine = cluster.add_machine(&entry.name)?;
            if !plan.rules.harsh_io {
                cluster.keep_names_and_lengths(machine);
            } else if system.file.dirsync {
                cluster.keep_names(machine);
            }
            values.insert(entry.name.to_string(), cluster.address(machine).to_string());
            machines.push((ProcessId(index), entry.name.clone(), machine));
        }
        let (groups, mut servers) = (system.file.groups(), BTreeMap::new());
        for (prefix, group) in &groups {
            let names: Vec<_> =
                (1..=*group.servers.get_ref()).map(|number| format!("{prefix}-{number}")).collect();
            let hosts: Vec<&str> = names.iter().map(|name| &*values[name]).collect();
            values.insert(placeholders::hosts_of(prefix), hosts.join(","));
            servers.extend(names.into_iter().map(|name| (name, group)));
        }
        let mut all = BTreeMap::new();
        for (process, name, machine) in machines {
            let number = name.trim_start_matches(|letter: char| !letter.is_ascii_digit());
            let own = [
                name.to_string(),
                if number.is_empty() { "0" } else { number }.to_owned(),
                cluster.address(machine).to_string(),
                cluster.folder(machine).display().to_string(),
                plan.variant.settings.span(TTL).as_millis().to_string(),
            ];
            values.extend(OWN.map(str::to_owned).into_iter().zip(own));
            let group = servers.get(&*name);
            let (text, prepared, lead) = match purpose {
                Purpose::Prepare => (group.and_then(|group| group.prepare.as_ref()), None, 0),
                Purpose::Run(folders) => (
                    Some(group.map_or(&system.file.client, |group| &group.server)),
                    folders.get(&process).cloned(),
                    draw(plan, &name, MAX_LEAD).0,
                ),
            };
            let command = text.map(|text| ProgramCommand {
                folder: Some(system.folder.clone()),
                ..ProgramCommand::new(&["sh", "-c", &fill(text.get_ref(), &values)])
            });
            let files = group.iter().flat_map(|group| &group.files);
            let files =
                files.map(|(name, text)| (name.get_ref().clone(), fill(text.get_ref(), &values))).collect();
            let (is_server, last_lines, steps) = (group.is_some(), VecDeque::new(), (0, 0));
            all.insert(
                process,
                Program { name, is_server, machine, command, files, prepared, last_lines, lead, steps },
            );
        }
        let leader_text = system.file.leader.as_ref().map(|text| text.get_ref().clone());
        let usual_round_trip = plan.network.latency.quantile(u64::MAX / 2).saturating_mul(2);
        let mut programs = Programs {
            cluster,
            all,
            leader_text,
            is_preparing,
            usual_round_trip,
            tcp_schedule: TcpSchedule { is_like_linux: plan.rules.linux_tcp, ..TcpSchedule::default() },
            streams: Streams::default(),
            commands: Commands::default(),
        };
        programs.servers().into_iter().try_for_each(|server| programs.write_files(server))?;
        Ok(programs)
    }

    pub fn servers(&self) -> Vec<ProcessId> {
        self.all.iter().filter(|(_, program)| program.is_server).map(|(process, _)| *process).collect()
    }

    /// The machines that have something to run.
    pub fn with_command(&self) -> Vec<ProcessId> {
        self.all
            .iter()
            .filter(|(_, program)| program.command.is_some())
            .map(|(process, _)| *process)
            .collect()
    }

    pub fn real_folder(&self, process: ProcessId) -> PathBuf {
        self.cluster.real_folder(self.all[&process].machine)
    }

    pub fn name(&self, process: ProcessId) -> &str {
        &self.all[&process].name
    }

    fn write_files(&mut self, process: ProcessId) -> io::Result<()> {
        let (Program { files, prepared, .. }, folder) = (&self.all[&process], self.real_folder(process));
        if let Some(archive) = prepared {
            return folders::unpack(archive, &folder);
        }
        for (name, text) in files {
            let path = folder.join(name);
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::write(path, text)?;
        }
        Ok(())
    }

    pub fn start(&mut self, process: ProcessId, now: ClockReading) -> Result<Vec<Output>, Stop> {
        let program = &self.all[&process];
        let command = program.command.as_ref().expect("only machines with a command are started");
        let outputs = self.cluster.start(program.machine, command, program.clocks(now))?;
        Ok(self.sort(process, outputs))
    }

    pub fn step(
        &mut self,
        process: ProcessId,
        now: ClockReading,
        input: MachineInput,
    ) -> Result<Vec<Output>, Stop> {
        let Program { steps, .. } = self.all.get_mut(&process).expect("the process has a program");
        let second = now.mono / 1_000_000_000;
        let is_write_back_due = steps.0 / WRITE_BACK_SECONDS != second / WRITE_BACK_SECONDS;
        *steps = (second, if steps.0 == second { steps.1 + 1 } else { 1 });
        if steps.1 > STEPS_PER_SECOND {
            return Err(self.failed(
                process,
                ProgramFlaw::Spins,
                &format!("woke up more than {STEPS_PER_SECOND} times in a second"),
            ));
        }
        if is_write_back_due {
            self.write_back(process);
        }
        self.streams.note_received(&input);
        let program = &self.all[&process];
        let outputs = self.cluster.step(program.machine, program.clocks(now), input)?;
        Ok(self.sort(process, outputs))
    }

    /// Tells a machine its round trips. `time_to` gives what faults add for a peer; `None` if it cannot answer.
    pub fn set_round_trips(&mut self, process: ProcessId, time_to: impl Fn(ProcessId) -> Option<Span>) {
        let all = self.all.iter().map(|(peer, program)| (program.machine, time_to(*peer)));
        let added = all.filter(|(_, time)| *time != Some(Span::ZERO)).collect();
        let round_trips = RoundTrips { usual: self.usual_round_trip, added, schedule: self.tcp_schedule };
        self.cluster.set_round_trips(self.all[&process].machine, round_trips);
    }

    pub fn keep_user_and_tmp(&mut self) {
        self.cluster.keep_user_and_tmp();
    }

    /// The reading of its monotonic clock at which a program has to wake up.
    pub fn next_deadline(&self, process: ProcessId) -> Option<u64> {
        let program = &self.all[&process];
        Some(self.cluster.next_deadline(program.machine)?.saturating_sub(program.lead))
    }

    pub fn kill(&mut self, process: ProcessId) -> io::Result<()> {
        self.streams.forget_ends_of(process);
        self.cluster.kill(self.all[&process].machine)
    }

    pub fn has_mapped_files(&self, process: ProcessId) -> bool {
        self.cluster.has_mapped_files(self.all[&process].machine)
    }

    /// Lets everything that a program has written count as synced.
    pub fn write_back(&mut self, process: ProcessId) {
        self.cluster.write_back(self.all[&process].machine);
    }

    pub fn set_disk_errors(&mut self, process: ProcessId, seed: Option<u64>) {
        self.cluster.set_disk_errors(self.all[&process].machine, seed);
    }

    pub fn lose_unsynced(&mut self, process: ProcessId, mut cut: PowerCut<'_>) -> io::Result<Vec<String>> {
        self.cluster.lose_unsynced(self.all[&process].machine, &mut cut)
    }

    /// Damages a file, but none that the system file has written.
    pub fn corrupt(
        &mut self,
        process: ProcessId,
        draw: &mut dyn FnMut() -> u64,
    ) -> io::Result<Option<String>> {
        let Program { machine, files, .. } = &self.all[&process];
        self.cluster.corrupt(*machine, &Vec::from_iter(files.iter().map(|(name, _)| &**name)), draw)
    }

    /// Returns a machine's folder to what it was before the first start.
    pub fn wipe(&mut self, process: ProcessId) -> io::Result<()> {
        self.cluster.wipe(self.all[&process].machine)?;
        self.write_files(process)
    }

    fn sort(&mut self, process: ProcessId, outputs: Vec<MachineOutput>) -> Vec<Output> {
        let (mut sorted, from) = (Vec::new(), self.all[&process].machine);
        for output in outputs {
            let output = match output {
                MachineOutput::Line(line) if !self.all[&process].is_server => Output::Said(line),
                MachineOutput::Line(line) | MachineOutput::ErrorLine(line) => self.printed(process, line),
                MachineOutput::Connect { stream, to, port } => {
                    self.commands.forget_closed(|it| self.streams.get(it).is_some());
                    let theirs = self.cluster.new_stream();
                    self.streams.add((process, stream), (self.process_on(to), theirs));
                    Output::Sent(stream, MachineInput::Connect { stream: theirs, from, port })
                }
                MachineOutput::Data { stream, bytes } => {
                    let Some(end) = self.streams.get(stream) else { continue };
                    Output::Sent(stream, MachineInput::Data { stream: end.peer_stream, bytes })
                }
                MachineOutput::Closed { stream, reset } => {
                    let Some(theirs) = self.streams.note_closed(stream, reset) else { continue };
                    Output::Sent(stream, MachineInput::Close { stream: theirs, reset })
                }
                MachineOutput::Datagram { to, from_port, port, bytes } => Output::Datagram(
                    self.process_on(to),
                    MachineInput::Datagram { from, from_port, port, bytes },
                ),
                MachineOutput::TimedOut { stream } => Output::TimedOut(stream),
                MachineOutput::Sync => Output::Sync,
                MachineOutput::Ended(ProgramExit::Code(0)) if self.is_preparing => Output::Prepared,
                MachineOutput::DiskError(what) => Output::DiskError(what),
                MachineOutput::Ended(exit) => {
                    Output::Ended(self.failed(process, ProgramFlaw::Ends, &exit.to_string()))
                }
                MachineOutput::Busy => Output::Stopped(self.failed(
                    process,
                    ProgramFlaw::Spins,
                    "kept running without ever waiting",
                )),
                MachineOutput::Uncontrolled(action @ UncontrolledAction::LostOutput)
                    if !self.all[&process].is_server =>
                {
                    Output::Stopped(self.failed(process, ProgramFlaw::FloodsOutput, &uncontrolled(&action)))
                }
                MachineOutput::Uncontrolled(action) => {
                    Output::Stopped(Stop::Unobserved(self.failure(process, &uncontrolled(&action))))
                }
            };
            sorted.push(output);
        }
        sorted
    }

    /// Reads what a program sends. `None` unless that is data between a client and a server.
    pub fn read_command(
        &mut self,
        stream: StreamId,
        input: &MachineInput,
        call: Option<Call>,
        now: Mono,
    ) -> Option<Command> {
        let (MachineInput::Data { bytes, .. }, end) = (input, self.streams.get(stream)?) else { return None };
        match [end.process, end.peer].map(|it| self.all[&it].is_server) {
            [false, true] => Some(self.commands.request(stream, bytes, call, now)),
            [true, false] => Some(self.commands.reply(end.peer_stream, bytes)),
            _ => None,
        }
    }

    /// Forgets the lines of the servers' start, which say nothing about a later failure.
    pub fn forget_banners(&mut self) {
        self.all.values_mut().filter(|it| it.is_server).for_each(|it| it.last_lines.clear());
    }

    fn process_on(&self, machine: MachineId) -> ProcessId {
        *self.all.iter().find(|(_, it)| it.machine == machine).expect("each machine has a program").0
    }

    fn printed(&mut self, process: ProcessId, line: String) -> Output {
        let Program { last_lines, is_server, .. } =
            self.all.get_mut(&process).expect("the process has a program");
        let leads = *is_server && self.leader_text.as_ref().is_some_and(|text| line.contains(text));
        let line = self.commands.hide_passwords(&line);
        // Node, Java and .NET print an error before its stack frames, which would push it out.
        let is_frame = line.starts_with(char::is_whitespace) && line.trim_start().starts_with("at ");
        if !line.trim().is_empty() && !is_frame {
            last_lines.push_back(line.trim().chars().take(300).collect());
            last_lines.drain(..last_lines.len().saturating_sub(LAST_LINES));
        }

        Output::Printed { line, leads }
    }

    /// A failure of one program. `what` follows the name of the program.
    pub fn failed(&self, process: ProcessId, flaw: ProgramFlaw, what: &str) -> Stop {
        Stop::Failed(self.named_failure(process, flaw, what))
    }

    pub fn named_failure(&self, process: ProcessId, flaw: ProgramFlaw, what: &str) -> Box<ProgramFailure> {
        let mut failure = self.failure(process, what);
        failure.name =
            format!("{}-{}", if self.all[&process].is_server { "server" } else { "client" }, flaw.word());
        failure
    }

    pub fn nonsense(&self, client: ProcessId, line: &str, why: &str) -> Stop {
        let [line, why] = [line.trim(), why].map(|it| self.commands.hide_passwords(it));
        self.failed(
            client,
            ProgramFlaw::AnswersNonsense,
            &format!("printed `{}`: {why}", String::from_iter(line.chars().take(60))),
        )
    }

    fn failure(&self, process: ProcessId, what: &str) -> Box<ProgramFailure> {
        let Program { name, is_server, last_lines, .. } = &self.all[&process];
        let kind = match (self.is_preparing, is_server) {
            (true, _) => "command `prepare`",
            (false, true) => "server",
            (false, false) => "client",
        };
        ProgramFailure::new(format!("the {kind} on {name} {what}"), last_lines.iter().cloned().collect())
    }

    /// A failure for which the client or any server may be to blame.
    pub fn stuck(&self, client: ProcessId, flaw: ProgramFlaw, what: &str) -> Stop {
        let concerned = self.all.iter().filter(|(process, program)| program.is_server || **process == client);
        let last_lines = concerned.flat_map(|(_, Program { name, last_lines, .. })| {
            last_lines
                .iter()
                .skip(last_lines.len().saturating_sub(2))
                .map(move |line| format!("{name}: {line}"))
        });
        let mut failure = ProgramFailure::new(self.commands.hide_passwords(what), last_lines.collect());
        failure.name = format!("client-{}", flaw.word());
        Stop::Failed(failure)
    }
}

/// A time below `limit` that depends on the plan's seed and on the name of a machine.
pub(crate) fn draw(plan: &Plan, name: &str, limit: Span) -> Span {
    let mut digest = Digest::default();
    ("machine", name, limit.0).hash(&mut digest);
    Span(
        plan.key
            .below(Cause { purpose: DrawPurpose::Plan, origin: Origin::Plan(digest.value()), n: 0 }, limit.0),
    )
}

fn uncontrolled(action: &UncontrolledAction) -> String {
    match action {
        UncontrolledAction::Call(call) => format!("uses `{call}`, which does not work in virtual time"),
        UncontrolledAction::Refused(host, port) => {
            format!("tried to reach {}, which is not part of the system", host_and_port(host, *port))
        }
        UncontrolledAction::UnixSocket(path) => {
            format!("tried to reach {path}, which is not part of the system")
        }
        UncontrolledAction::LostOutput => "printed more than could be read".to_owned(),
        other => format!("did something that cannot be controlled: {other:?}"),
    }
}
