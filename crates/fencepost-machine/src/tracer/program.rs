//! A traced program with all its processes.

use super::clocks::Clocks;
use super::descriptor::{OpenFiles, Processes};
use super::ending::Ending;
use super::network::Network;
use super::socket_timeouts::SocketTimeouts;
use crate::host::{PlaceCounter, ProgramExit, UncontrolledAction};
use libc::pid_t;
use std::collections::{BTreeMap, BTreeSet};
use std::net::TcpListener;

#[derive(Debug, Default)]
pub(super) struct Program {
    pub root: pid_t,
    pub clocks: Clocks,
    /// Maps each port that the program may connect to, on any host, to the port on 127.0.0.1 that it reaches.
    pub redirects: BTreeMap<u16, u16>,
    /// Listeners for the program's connections, by the port to which it connects.
    pub listeners: Vec<(u16, TcpListener)>,
    /// `None` if only the ports in `redirects` are reachable.
    pub network: Option<Box<Network>>,
    pub ended: Option<ProgramExit>,
    pub threads: u32,
    pub places: PlaceCounter,
    /// The number of connections that the program has opened to fencepost.
    pub connects: usize,
    pub accepted: usize,
    pub refuses: bool,
    /// Whether the tracer includes this program when it checks that all threads are blocked.
    pub is_watched: bool,
    /// Whether the tracer itself has woken the program since all threads were last blocked.
    pub is_woken: bool,
    pub has_run: bool,
    pub troubles: BTreeSet<UncontrolledAction>,
    /// Sockets that are connected to fencepost, with the port that the program named.
    pub redirected: OpenFiles<u16>,
    pub socket_timeouts: SocketTimeouts,
    pub ending: Ending,
    /// The latest reading of the time-stamp counter.
    #[cfg(target_arch = "x86_64")]
    pub counter: u64,
    /// The ports on which the program itself listens.
    pub listening: BTreeSet<u16>,
    pub processes: Processes,
    random: u64,
}

impl Program {
    pub fn new(root: pid_t, number: usize, redirects: BTreeMap<u16, u16>) -> Program {
        let mut processes = Processes::default();
        processes.insert(root);
        Program {
            root,
            clocks: Clocks::of_machine(number),
            redirects,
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
        self.listeners.is_empty() && self.network.is_none()
    }

    pub fn watch(&mut self) {
        (self.is_watched, self.has_run) = (true, true);
    }

    pub fn contains(&self, process: pid_t) -> bool {
        self.processes.contains(process)
    }

    /// The port that the program dialled on this socket; `None` if the socket was not redirected to
    /// fencepost.
    pub fn port_of(&self, process: pid_t, socket: i32) -> Option<u16> {
        self.redirected.get_by_file(process, socket).copied()
    }

    pub fn add_child(&mut self, parent: pid_t, child: pid_t) {
        self.redirected.inherit(parent, child);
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
    }

    /// The first process, or the one that has taken its place.
    pub fn main_process(&self) -> pid_t {
        self.ending.successor.unwrap_or(self.root)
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
