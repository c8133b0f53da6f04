//! A traced program with all its processes.

use super::clocks::Clocks;
use super::descriptor::Processes;
use super::ending::Ending;
use super::file_changes::FileUses;
use super::network::{Network, Reach};
use super::socket_timeouts::SocketTimeouts;
use super::stub::Stub;
use crate::files::Files;
use crate::host::{Footprint, PlaceCounter, ProgramExit, UncontrolledAction};
use libc::pid_t;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

#[derive(Debug, Default)]
pub(super) struct Program {
    pub root: pid_t,
    pub clocks: Clocks,
    /// `None` once the program is forgotten.
    pub network: Option<Box<Network>>,
    pub ended: Option<ProgramExit>,
    pub threads: u32,
    pub places: PlaceCounter,
    pub refuses: bool,
    /// Whether the tracer includes this program when it checks that all threads are blocked.
    pub is_watched: bool,
    /// Whether the tracer itself has woken the program since all threads were last blocked.
    pub is_woken: bool,
    pub has_run: bool,
    pub troubles: BTreeSet<UncontrolledAction>,
    pub socket_timeouts: SocketTimeouts,
    pub ending: Ending,
    /// The latest reading of the time-stamp counter.
    #[cfg(target_arch = "x86_64")]
    pub counter: u64,
    pub files: Files,
    /// The folder that a server may change as it likes; `None` for other programs.
    pub data_folder: Option<PathBuf>,
    pub file_uses: FileUses,
    pub footprint: Footprint,
    pub processes: Processes,
    /// The stub of each process that has one.
    pub stubs: BTreeMap<pid_t, Stub>,
    random: u64,
}

impl Program {
    pub fn new(root: pid_t, number: usize, network: Network, files: Files) -> Program {
        let mut processes = Processes::default();
        processes.insert(root);
        Program {
            root,
            clocks: Clocks::of_machine(number),
            network: Some(Box::new(network)),
            files,
            is_watched: true,
            has_run: true,
            is_woken: true,
            processes,
            random: number as u64,
            ..Program::default()
        }
    }

    /// Whether this is a server such as Redis, rather than a program under test.
    pub fn is_server(&self) -> bool {
        self.network.as_ref().is_some_and(|network| network.reach.is_server())
    }

    /// Whether the program may dial any port.
    pub fn is_open(&self) -> bool {
        self.network.as_ref().is_some_and(|network| network.reach == Reach::Anywhere)
    }

    pub fn watch(&mut self) {
        (self.is_watched, self.has_run) = (true, true);
    }

    pub fn contains(&self, process: pid_t) -> bool {
        self.processes.contains(process)
    }

    pub fn add_child(&mut self, parent: pid_t, child: pid_t) {
        self.socket_timeouts.add_child(parent, child);
        if self.ending.networked.contains(&parent) {
            self.ending.networked.insert(child);
        }
        self.processes.insert(child);
    }

    pub fn remove_process(&mut self, process: pid_t) {
        self.socket_timeouts.remove_process(process);
        self.ending.networked.remove(&process);
        self.processes.remove(process);
        self.stubs.remove(&process);
    }

    /// The first process, or the one that has taken its place.
    pub fn main_process(&self) -> pid_t {
        self.ending.successor.unwrap_or(self.root)
    }

    /// Makes all further random bytes depend on this number.
    pub fn mix_into_seed(&mut self, number: u64) {
        let bytes = self.random_bytes(8).try_into().expect("eight bytes were asked for");
        self.random = u64::from_ne_bytes(bytes) ^ number;
    }

    /// The next random bytes: the same in each run, different for each program (`SplitMix64`).
    pub fn random_bytes(&mut self, length: usize) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(length + 8);
        while bytes.len() < length {
            self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
            let mut word = self.random;
            word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
            word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
            bytes.extend((word ^ (word >> 31)).to_ne_bytes());
        }
        bytes.truncate(length);
        bytes
    }
}
