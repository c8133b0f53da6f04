//! Finds processes on macOS and the BSDs, with `ps` and `lsof`.

use std::net::SocketAddr;
use std::process::Command;

/// The ids of all processes of the program whose first process is `root`.
pub(in super::super) fn members(root: i32, _: &str) -> Vec<i32> {
    family(root, &output("ps", &["-A", "-o", "pid=,ppid=,pgid="]))
}

/// The processes that own the client's end of a connection from `peer` to this port.
pub(in super::super) fn clients(peer: SocketAddr, port: u16) -> Vec<i32> {
    let listed = output("lsof", &["-nP", &format!("-iTCP:{port}"), "-Fpn"]);
    owners(&listed, &format!("{peer}->"))
}

pub(in super::super) fn listener(port: u16) -> Option<String> {
    let listed = output("lsof", &["-nP", &format!("-iTCP:{port}"), "-sTCP:LISTEN", "-Fpn"]);
    owners(&listed, "").first().map(|process| name(*process))
}

pub(in super::super) fn name(process: i32) -> String {
    match output("ps", &["-o", "comm=", "-p", &process.to_string()]).trim() {
        "" => format!("process {process}"),
        command => format!("`{command}` (process {process})"),
    }
}

fn output(program: &str, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).output();
    output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default()
}

/// The members of `root`'s process group and all descendants. `processes` is `ps` output with a process id,
/// parent id and group id on each line.
fn family(root: i32, processes: &str) -> Vec<i32> {
    let numbers = |line: &str| {
        let mut words = line.split_whitespace().map_while(|word| word.parse().ok());
        Some((words.next()?, words.next()?, words.next()?))
    };
    let all: Vec<(i32, i32, i32)> = processes.lines().filter_map(numbers).collect();
    let mut family: Vec<i32> =
        all.iter().filter(|(id, _, group)| *id == root || *group == root).map(|(id, ..)| *id).collect();
    let mut next = 0;
    while let Some(parent) = family.get(next).copied() {
        let children = all.iter().filter(|(id, of, _)| *of == parent && !family.contains(id));
        let children: Vec<i32> = children.map(|(id, ..)| *id).collect();
        family.extend(children);
        next += 1;
    }
    family
}

/// The processes with a connection whose name begins with `prefix`. `lsof -Fpn` prints a line with
/// `p` and the process, and then a line with `n` and the name for each of its files.
fn owners(listed: &str, prefix: &str) -> Vec<i32> {
    let (mut process, mut owners) = (None::<i32>, Vec::new());
    for line in listed.lines() {
        if let Some(id) = line.strip_prefix('p') {
            process = id.parse().ok();
        } else if line.strip_prefix('n').is_some_and(|name| name.starts_with(prefix)) {
            owners.extend(process.take());
        }
    }
    owners
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_is_its_group_and_all_that_descend_from_it() {
        let listed = "  1 0 1\n 10 1 10\n 11 10 10\n 12 11 12\n 13 1 10\n 14 1 14\n 15 12 15\n";
        assert_eq!(family(10, listed), [10, 11, 13, 12, 15]);
    }

    #[test]
    fn a_connection_belongs_to_the_process_at_its_near_end() {
        let listed = "p20\nf7\nn127.0.0.1:6379\nf8\nn127.0.0.1:6379->127.0.0.1:50001\n\
                      p21\nf3\nn127.0.0.1:50001->127.0.0.1:6379\np22\nf3\nn[::1]:50002->[::1]:6379\n";
        assert_eq!(owners(listed, "127.0.0.1:50001->"), [21]);
        assert_eq!(owners(listed, "[::1]:50002->"), [22]);
        assert!(owners(listed, "127.0.0.1:5000->").is_empty());
    }
}
