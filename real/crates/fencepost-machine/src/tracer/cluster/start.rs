//! Starts the program of a machine.

use super::mounts::Mounts;
use super::schedule::{Schedule, Turn};
use super::tcp::Sockets;
use super::wires::Wires;
use super::{Cluster, Life, address_of, boot, constants, interfaces};
use crate::cluster::{ClockReading, MachineId, MachineInput, MachineOutput};
use crate::files::Files;
use crate::host::ProgramCommand;
use crate::machine_files::{MachineFiles, TMP};
use crate::runtimes::reaches_machines;
use crate::tracer::descriptor::Processes;
use crate::tracer::network::{Network, Reach};
use crate::tracer::program::Program;
use fencepost_model::Instant;
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

impl Cluster {
    /// Starts a program with a pipe as standard input, and runs it until all threads wait. Without a folder in the
    /// command, it starts in that of the machine. An earlier program of the machine is killed.
    pub fn start(
        &mut self,
        machine: MachineId,
        command: &ProgramCommand,
        now: ClockReading,
    ) -> io::Result<Vec<MachineOutput>> {
        self.kill(machine)?;
        self.machines[machine.0].starts += 1;
        let folder = command.folder.clone().or_else(|| Some(self.folder(machine)));
        let (command, own) = (ProgramCommand { folder, ..command.clone() }, &self.machines[machine.0]);
        let hosts =
            self.machines.iter().enumerate().map(|(index, it)| (&*it.name, address_of(MachineId(index))));
        let mut network = Network::new(Reach::Machine)?;
        hosts.clone().for_each(|(name, address)| network.names.add(name, address));
        network.names.own = Some(own.name.clone());
        let files = self.files_for(machine, &command);
        let mounts = Mounts::new(&files, &constants::files(&own.name, hosts))?;
        let mut program = Program::new(0, 0, network, Files::Mounted(Arc::new(files)));
        for part in [self.seed, machine.0 as u64, own.starts] {
            program.mix_into_seed(part);
        }
        // Programs seed random numbers with their process id, so machines must differ in it.
        let first_id = 100 + u32::from(program.random_bytes(1)[0]) * 16;
        let host =
            boot::Host { name: own.name.clone(), first_id, mounts, keeps_user: self.keeps_user_and_tmp };
        let (wires, pipes) = Wires::new()?;
        let (init, root, source) = boot::start(&command, pipes, &program.files, host)?;
        let configured = interfaces::configure(&source, address_of(machine));
        (program.root, program.processes) = (root, Processes::in_network(source));
        program.processes.insert(root);
        let sockets = configured.and_then(|()| Sockets::new(&program.processes));
        let sockets =
            sockets.or_else(|error| self.end_processes(init).and(Err(error))).map_err(boot::refusal)?;
        let mut schedule = Schedule::default();
        schedule.ready.push_back((root, Turn::Collect));
        self.machines[machine.0].life = Some(Life {
            program: self.tracer.add_program(program),
            init,
            now: Instant(now.mono),
            next_deadline: None,
            schedule,
            sockets,
            wires,
            reported: BTreeSet::new(),
        });
        self.step(machine, now, MachineInput::Time)
    }

    fn files_for(&self, machine: MachineId, command: &ProgramCommand) -> MachineFiles {
        let root = self.machines[machine.0].disk.root.clone();
        if self.keeps_user_and_tmp || command.folder.as_deref() == Some(TMP.as_ref()) {
            return MachineFiles { root, shared: [TMP.into()].into() };
        }
        let inherited = std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(reaches_machines));
        let variables = Vec::from_iter(inherited.chain(command.environment.clone()).map(|(_, value)| value));
        let texts = variables.iter().chain(&command.arguments).chain([&command.program]);
        MachineFiles::new(root, texts.map(AsRef::as_ref).chain(command.folder.iter().map(AsRef::as_ref)))
    }
}
