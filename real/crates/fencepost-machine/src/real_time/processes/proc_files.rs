//! Finds processes on Linux, with the files in `/proc`.

use super::MARKER_VARIABLE;
use procfs::net::{TcpNetEntry, TcpState, tcp, tcp6};
use procfs::process::{FDTarget, Process, all_processes};
use std::ffi::OsStr;
use std::net::SocketAddr;

/// The ids of all processes of the program whose first process is `root`.
pub(in super::super) fn members(root: i32, marker: &str) -> Vec<i32> {
    let is_member = |process: &Process| {
        process.stat().is_ok_and(|stat| stat.pgrp == root)
            || process
                .environ()
                .is_ok_and(|all| all.get(OsStr::new(MARKER_VARIABLE)).is_some_and(|it| it == marker))
    };
    processes().filter(is_member).map(|process| process.pid).collect()
}

/// The processes that own the client's end of a connection from `peer` to this port.
pub(in super::super) fn clients(peer: SocketAddr, port: u16) -> Vec<i32> {
    let is_wanted = |entry: &TcpNetEntry| {
        entry.remote_address.port() == port
            && entry.local_address.port() == peer.port()
            && entry.local_address.ip().to_canonical() == peer.ip().to_canonical()
    };
    owners(is_wanted)
}

pub(in super::super) fn listener(port: u16) -> Option<String> {
    let is_wanted =
        |entry: &TcpNetEntry| entry.state == TcpState::Listen && entry.local_address.port() == port;
    owners(is_wanted).first().map(|process| name(*process))
}

pub(in super::super) fn name(process: i32) -> String {
    let command = Process::new(process).and_then(|process| process.stat()).map(|stat| stat.comm);
    command
        .map_or_else(|_| format!("process {process}"), |command| format!("`{command}` (process {process})"))
}

fn processes() -> impl Iterator<Item = Process> {
    all_processes().into_iter().flatten().flatten()
}

fn owners(is_wanted: impl Fn(&TcpNetEntry) -> bool) -> Vec<i32> {
    let entries = [tcp(), tcp6()].into_iter().flatten().flatten();
    let sockets: Vec<u64> = entries.filter(is_wanted).map(|entry| entry.inode).collect();
    let owns_socket = |process: &Process| {
        let open = process.fd().into_iter().flatten().flatten();
        open.into_iter().any(|file| matches!(file.target, FDTarget::Socket(it) if sockets.contains(&it)))
    };
    processes().filter(owns_socket).map(|process| process.pid).collect()
}
