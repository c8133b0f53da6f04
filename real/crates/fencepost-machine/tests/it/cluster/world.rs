//! Connects the machines of a cluster with a fixed latency, and records all that they do.

use fencepost_machine::host::ProgramCommand;
use fencepost_machine::{ClockReading, Cluster, MachineId, MachineInput, MachineOutput, StreamId};
use fencepost_model::StopFlag;
use std::collections::BTreeMap;

pub const SECOND: u64 = 1_000_000_000;
/// The time that a message or a sync takes.
pub const LATENCY: u64 = 1_000_000;
pub const WALL: i64 = 1_800_000_000 * SECOND as i64;

pub struct World {
    pub cluster: Cluster,
    pub machines: Vec<MachineId>,
    pub now: u64,
    /// Each output with its time and the index of its machine.
    pub history: Vec<(u64, usize, MachineOutput)>,
    /// The inputs on their way, by their time and their cause in the history.
    inputs: BTreeMap<(u64, usize), (usize, MachineInput)>,
    /// The other end of each stream, with its machine.
    peers: BTreeMap<StreamId, (usize, StreamId)>,
    sent: usize,
}

impl World {
    pub fn new(seed: u64, names: &[&str]) -> World {
        let mut cluster = Cluster::new(seed, StopFlag::new()).unwrap();
        let machines = names.iter().map(|name| cluster.add_machine(name).unwrap()).collect();
        let (inputs, peers) = Default::default();
        World { cluster, machines, now: 0, history: Vec::new(), inputs, peers, sent: 0 }
    }

    fn clocks(&self) -> ClockReading {
        ClockReading { mono: self.now, wall: WALL + self.now as i64 }
    }

    pub fn start(&mut self, machine: usize, command: &ProgramCommand) {
        // Programs that seed their random numbers from a clock must not start together.
        self.run_for(LATENCY + 7_000);
        let outputs = self.cluster.start(self.machines[machine], command, self.clocks()).unwrap();
        self.route(machine, outputs);
    }

    pub fn step(&mut self, machine: usize, input: MachineInput) {
        let outputs = self.cluster.step(self.machines[machine], self.clocks(), input).unwrap();
        self.route(machine, outputs);
    }

    /// Kills a machine, and resets its connections.
    pub fn kill(&mut self, machine: usize) {
        self.cluster.kill(self.machines[machine]).unwrap();
        self.inputs.retain(|_, (to, _)| *to != machine);
        let ends: Vec<_> =
            self.peers.values().filter(|(owner, _)| *owner == machine).map(|it| it.1).collect();
        for (peer, stream) in ends.iter().map(|end| self.peers[end]).collect::<Vec<_>>() {
            self.send(peer, MachineInput::Close { stream, reset: true });
        }
    }

    pub fn run_for(&mut self, nanos: u64) {
        let end = self.now + nanos;
        loop {
            let deadlines = self.machines.iter().map(|it| self.cluster.next_deadline(*it));
            let timer = deadlines.enumerate().filter_map(|(machine, at)| Some((at?, machine))).min();
            let timer = timer.filter(|(at, _)| *at <= end);
            let limit = timer.map_or(end, |(at, _)| at);
            let (at, (machine, input)) = match (self.inputs.first_entry(), timer) {
                (Some(first), _) if first.key().0 <= limit => (first.key().0, first.remove()),
                (_, Some((at, machine))) => (at, (machine, MachineInput::Time)),
                _ => break,
            };
            self.now = self.now.max(at);
            self.step(machine, input);
        }
        self.now = end;
    }

    fn send(&mut self, machine: usize, input: MachineInput) {
        self.sent += 1;
        self.inputs.insert((self.now + LATENCY, self.sent), (machine, input));
    }

    fn route(&mut self, machine: usize, outputs: Vec<MachineOutput>) {
        for output in outputs {
            match output.clone() {
                MachineOutput::Connect { stream: ours, to, port } => {
                    let (stream, from) = (self.cluster.new_stream(), self.machines[machine]);
                    let to = self.machines.iter().position(|it| *it == to).unwrap();
                    self.peers.extend([(ours, (to, stream)), (stream, (machine, ours))]);
                    self.send(to, MachineInput::Connect { stream, from, port });
                }
                MachineOutput::Data { stream, bytes } => {
                    let (to, stream) = self.peers[&stream];
                    self.send(to, MachineInput::Data { stream, bytes });
                }
                MachineOutput::Closed { stream, reset } => {
                    let (to, stream) = self.peers[&stream];
                    self.send(to, MachineInput::Close { stream, reset });
                }
                MachineOutput::Datagram { to, from_port, port, bytes } => {
                    let (from, to) = (self.machines[machine], self.machines.iter().position(|it| *it == to));
                    self.send(to.unwrap(), MachineInput::Datagram { from, from_port, port, bytes });
                }
                MachineOutput::Sync => self.send(machine, MachineInput::Synced),
                _ => {}
            }
            self.history.push((self.now, machine, output));
        }
    }

    /// All lines of a machine, from both of its pipes.
    pub fn printed(&self, machine: usize) -> String {
        let lines =
            self.history.iter().filter(|it| it.1 == machine).filter_map(|(.., output)| match output {
                MachineOutput::Line(line) | MachineOutput::ErrorLine(line) => Some(format!("{line}\n")),
                _ => None,
            });
        lines.collect()
    }
}

/// The command for one of the etcd members `m1`, `m2` and `m3`.
pub fn etcd(member: usize) -> ProgramCommand {
    let name = format!("m{}", member + 1);
    let line = format!(
        "etcd --name {name} --data-dir data --listen-peer-urls http://0.0.0.0:2380 \
         --initial-advertise-peer-urls http://{name}:2380 --listen-client-urls http://0.0.0.0:2379 \
         --advertise-client-urls http://{name}:2379 \
         --initial-cluster m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380"
    );
    ProgramCommand::new(&line.split(' ').collect::<Vec<_>>())
}
