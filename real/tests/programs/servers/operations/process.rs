//! Server processes that run in real time.

use super::support::{TempProject, command_in, sleep_millis};
use std::fs::{self, File};
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::Child;
use std::time::Duration;

#[expect(clippy::disallowed_types, reason = "these servers run in real time")]
pub type RealInstant = std::time::Instant;

/// Polls until `attempt` returns a value. Panics after two minutes.
#[track_caller]
pub fn eventually<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let start = RealInstant::now();
    loop {
        if let Some(value) = attempt() {
            return value;
        }
        assert!(start.elapsed() < Duration::from_secs(120), "timed out waiting until {what}");
        sleep_millis(50);
    }
}

#[track_caller]
pub fn wait_until(what: &str, mut is_met: impl FnMut() -> bool) {
    eventually(what, || is_met().then_some(()));
}

/// Two groups of three free ports, which all differ.
pub fn free_ports() -> [[u16; 3]; 2] {
    let listeners = [[(); 3]; 2].map(|group| group.map(|()| TcpListener::bind("127.0.0.1:0").unwrap()));
    listeners.map(|group| group.map(|listener| listener.local_addr().unwrap().port()))
}

/// A server with a temporary folder. It is killed on drop, and prints the end of its log if the test has failed.
pub struct Server {
    pub port: u16,
    pub files: TempProject,
    child: Option<Child>,
}

impl Server {
    pub fn new(port: u16) -> Server {
        Server { port, files: TempProject::new(), child: None }
    }

    /// The working directory of the process, which holds all its data.
    pub fn disk(&self) -> PathBuf {
        self.files.path("disk")
    }

    pub fn start(&mut self, program: &str, args: &str) {
        assert!(!self.is_running());
        fs::create_dir_all(self.disk()).unwrap();
        let log = File::create(self.files.path("log")).unwrap();
        let mut command = command_in(self.disk(), program, args);
        command.stdout(log.try_clone().unwrap()).stderr(log);
        self.child = Some(command.spawn().unwrap_or_else(|error| panic!("{program}: {error}")));
    }

    pub fn is_running(&mut self) -> bool {
        self.child.as_mut().is_some_and(|child| child.try_wait().unwrap().is_none())
    }

    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }

    /// Kills the process, and deletes its data.
    pub fn wipe(&mut self) {
        self.kill();
        fs::remove_dir_all(self.disk()).unwrap();
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            let log = fs::read_to_string(self.files.path("log")).unwrap_or_default();
            let lines: Vec<&str> = log.lines().collect();
            eprintln!("log of port {}:\n{}", self.port, lines[lines.len().saturating_sub(25)..].join("\n"));
        }
    }
}
