//! Starts a private server, and connects the code under test to it.

use fencepost_wire::{Change, Contents, Transport};
use serde_json::{Value, json};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// Runs a shell script in a folder. As root, it runs as `nobody`, because PostgreSQL refuses root.
fn shell(folder: &TempDir, script: &str) -> Command {
    let mut command = Command::new("sh");
    let start = r#"PATH=$PATH:/usr/sbin:$(ls -d /usr/lib/postgresql/*/bin | tail -1)
        [ "$(id -u)" = 0 ] || exec sh -c "$0" 2>&1
        chown 65534 . && exec setpriv --reuid=65534 --regid=65534 --clear-groups sh -c "$0" 2>&1"#;
    command.args(["-c", start, script]).current_dir(folder).stdin(Stdio::piped()).stdout(Stdio::piped());
    command
}

/// A child process whose output is read line by line.
pub struct Process(Child, BufReader<std::process::ChildStdout>);

impl Process {
    fn start(mut command: Command) -> Process {
        let mut child = command.spawn().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        Process(child, output)
    }

    /// Returns the output before the first line that contains `end`.
    fn read_until(&mut self, end: &str) -> String {
        let mut output = String::new();
        loop {
            let mut line = String::new();
            assert!(self.1.read_line(&mut line).unwrap() > 0, "the process has ended: {output}");
            if line.contains(end) {
                return output.trim().to_owned();
            }
            output += &line;
        }
    }

    /// Sends statements to an SQL shell, and returns what it prints.
    pub fn sql(&mut self, statements: &str) -> String {
        writeln!(self.0.stdin.as_ref().unwrap(), "{statements};\nSELECT 'end of output';").unwrap();
        self.read_until("end of output")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // SIGQUIT makes PostgreSQL end its children and free its shared memory.
        let name = std::fs::read_to_string(format!("/proc/{}/comm", self.0.id())).unwrap_or_default();
        let signal = if name.trim() == "postgres" { "QUIT" } else { "KILL" };
        Command::new("sh").arg("-c").arg(format!("kill -{signal} {}", self.0.id())).status().unwrap();
        self.0.wait().unwrap();
    }
}

pub struct Server {
    process: Option<Process>,
    folder: TempDir,
    port: u16,
    command: (&'static str, &'static str),
    connections: Vec<TcpStream>,
}

impl Server {
    /// Runs a script that starts a server on `$PORT`, and waits until it prints `ready`.
    pub fn start(script: &'static str, ready: &'static str) -> Server {
        let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap().local_addr().unwrap().port();
        let folder = tempfile::tempdir().unwrap();
        let mut server =
            Server { process: None, folder, port, command: (script, ready), connections: Vec::new() };
        server.restart();
        server
    }

    pub fn restart(&mut self) {
        self.process = None;
        self.process.insert(self.spawn(self.command.0)).read_until(self.command.1);
    }

    pub fn spawn(&self, script: &str) -> Process {
        let mut command = shell(&self.folder, script);
        command.env("PORT", self.port.to_string());
        Process::start(command)
    }
}

impl Transport for Server {
    fn connect(&mut self) -> io::Result<usize> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port))?;
        stream.set_read_timeout(Some(Duration::from_secs(30)))?;
        stream.set_nodelay(true)?;
        self.connections.push(stream);
        Ok(self.connections.len() - 1)
    }

    fn exchange(&mut self, connection: usize, bytes: &[u8]) -> io::Result<Vec<u8>> {
        self.connections[connection].write_all(bytes)?;
        let mut buffer = vec![0; 65_536];
        let size = self.connections[connection].read(&mut buffer)?;
        buffer.truncate(size);
        if size == 0 { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(buffer) }
    }
}

/// The changes as an object that maps each name to its added and its removed rows.
pub fn summary(changes: &[Change]) -> Value {
    let name = |change: &Change| match change.is_key && change.database != "0" {
        true => format!("db{}/{}", change.database, change.object),
        false => change.object.clone(),
    };
    changes.iter().map(|change| (name(change), json!([change.added, change.removed]))).collect()
}

/// Returns the changes, and checks that a restore removes them.
#[track_caller]
pub fn undo(contents: &mut dyn Contents, server: &mut dyn Transport) -> Vec<Change> {
    let changes = contents.changes(server).unwrap();
    assert!(contents.restore(server, 0).unwrap(), "not restored: {}", summary(&changes));
    assert_eq!(contents.changes(server).unwrap(), []);
    changes
}

pub fn objects(changes: &[Change]) -> String {
    changes.iter().map(|change| change.object.as_str()).collect::<Vec<_>>().join(" ")
}
