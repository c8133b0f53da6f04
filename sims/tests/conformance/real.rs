//! Starts a real `redis-server` for the tests.

use crate::replies;
use std::io::{Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// The longest time to wait for a reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);

/// A running `redis-server`, which is killed on drop.
pub struct RealRedis {
    process: Child,
    folder: tempfile::TempDir,
}

impl RealRedis {
    pub fn start(program: &str) -> RealRedis {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let process = Command::new(program)
            .args(["--port", "0", "--unixsocket", "socket", "--save", "", "--appendonly", "no", "--dir"])
            .arg(folder.path())
            .current_dir(folder.path())
            .stdout(Stdio::null())
            .spawn()
            .unwrap_or_else(|error| panic!("{program}: {error}; `cargo xtask test` installs it"));
        RealRedis { process, folder }
    }

    fn socket(&self) -> PathBuf {
        self.folder.path().join("socket")
    }

    pub fn connect(&self) -> Client {
        for _ in 0..1_000 {
            if let Ok(stream) = UnixStream::connect(self.socket()) {
                stream.set_read_timeout(Some(REPLY_TIMEOUT)).expect("the socket accepts a time-out");
                return Client { stream, unread: Vec::new() };
            }
            sleep(Duration::from_millis(10));
        }
        panic!("redis-server did not open its socket");
    }
}

impl Drop for RealRedis {
    fn drop(&mut self) {
        // Killing the server is fine, because it has no data to save.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

pub struct Client {
    stream: UnixStream,
    unread: Vec<u8>,
}

impl Client {
    pub fn send(&mut self, bytes: &[u8]) {
        self.stream.write_all(bytes).expect("redis-server accepts the command");
    }

    /// Takes everything that has arrived and was not read yet.
    pub fn rest(&mut self) -> Vec<u8> {
        let mut buffer = [0; 65_536];
        self.stream.set_nonblocking(true).expect("the socket can switch its blocking mode");
        while let Ok(read @ 1..) = self.stream.read(&mut buffer) {
            self.unread.extend_from_slice(&buffer[..read]);
        }
        self.stream.set_nonblocking(false).expect("the socket can switch its blocking mode");
        std::mem::take(&mut self.unread)
    }

    /// Reads the next reply. If the server stops sending, returns the part that has arrived.
    pub fn reply(&mut self) -> Vec<u8> {
        let mut buffer = [0; 65_536];
        while replies::count(&self.unread) == 0 {
            match self.stream.read(&mut buffer) {
                Ok(0) | Err(_) => return std::mem::take(&mut self.unread),
                Ok(read) => self.unread.extend_from_slice(&buffer[..read]),
            }
        }
        let length = replies::length_of_first(&self.unread);
        self.unread.drain(..length).collect()
    }
}

#[expect(clippy::disallowed_methods, reason = "a real server keeps real time")]
pub fn sleep(time: Duration) {
    std::thread::sleep(time);
}
