//! Runs a real, unmodified server for one run, on its own port and in its own folder.

use super::kinds::row::{Ready, free_port};
use super::recipe::ServerRecipe;
use super::server::{Received, StoreLink, TestServer, ask};
use super::{ServerKind, saved};
use crate::program_socket::{check_message_size, read_available};
use crate::scratch;
use fencepost_findings::obstacles::Failure;
use fencepost_machine::host::{Host, ProgramCommand, ProgramId, StartedProgram, Woken};
use fencepost_model::{Instant, Span};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::os::fd::AsFd;
use std::path::Path;
use tempfile::TempDir;

/// The time limit for a server to become ready.
const STARTUP: Span = Span::from_secs(60);
/// The interval between readiness probes.
const PROBE_EVERY: Span = Span::from_millis(200);
/// The time by which the clock of a frozen copy is behind.
const LONG_AGO: Span = Span::from_secs(20 * 365 * 24 * 3600);

#[derive(Debug)]
pub struct ServerProcess {
    pub(super) recipe: ServerRecipe,
    pub(super) port: u16,
    folder: TempDir,
    running: StartedProgram,
    links: BTreeMap<StoreLink, TcpStream>,
    opened: StoreLink,
    /// The number of bytes that the server has sent since it last got some.
    replied: usize,
}

impl ServerProcess {
    /// Starts a server and waits until it is ready. Fails if it is not installed or does not start.
    pub fn start(host: &mut dyn Host, recipe: ServerRecipe) -> io::Result<ServerProcess> {
        ServerProcess::start_with(host, recipe, None)
    }

    /// Like [`ServerProcess::start`], with a copy of the files that [`TestServer::stop`] has returned.
    pub fn start_with(
        host: &mut dyn Host,
        recipe: ServerRecipe,
        files: Option<&Path>,
    ) -> io::Result<ServerProcess> {
        let mut attempt = || {
            let (folder, port) = (files.map_or_else(scratch::folder, scratch::copy_of)?, free_port()?);
            launch(host, &recipe, folder.path(), port).map(|running| (folder, port, running))
        };
        // Retry once, because another program may take the port before the server binds it.
        let (folder, port, running) = attempt().or_else(|_| attempt())?;
        Ok(ServerProcess { recipe, port, folder, running, links: BTreeMap::new(), opened: 0, replied: 0 })
    }

    /// Kills the server, and starts it with the files that it has written, or with none.
    pub fn relaunch(&mut self, host: &mut dyn Host, keeps_files: bool) -> io::Result<()> {
        self.links.clear();
        host.kill(self.running.program);
        host.settle(&mut || {})?;
        if !keeps_files {
            self.folder = scratch::folder()?;
        }
        self.running = launch(host, &self.recipe, self.folder.path(), self.port)?;
        Ok(())
    }

    pub fn program(&self) -> ProgramId {
        self.running.program
    }
}

fn launch(
    host: &mut dyn Host,
    recipe: &ServerRecipe,
    folder: &Path,
    port: u16,
) -> io::Result<StartedProgram> {
    let command = ProgramCommand {
        folder: Some(folder.to_owned()),
        has_real_counter: recipe.kind.row().has_real_counter,
        ..ProgramCommand::new(&recipe.command(folder, port)?)
    };
    let running = host.start_server(&command, port, &recipe.peers)?;
    if recipe.clock_error != 0 {
        host.step_clock(running.program, recipe.clock_error);
    }
    let ready = await_ready(host, recipe, &running, port);
    let started = (recipe.kind.row().started)(folder);
    if ready.is_err() {
        host.kill(running.program);
    }
    ready.and(started).map(|()| running)
}

fn await_ready(
    host: &mut dyn Host,
    recipe: &ServerRecipe,
    running: &StartedProgram,
    port: u16,
) -> io::Result<()> {
    let (mut printed, mut probe_at, limit) = (String::new(), host.now(), host.now() + STARTUP);
    while host.settle(&mut || printed += &output(running))? {
        printed += &output(running);
        let is_ready = match recipe.ready() {
            _ if host.exit_of(running.program).is_some() => break,
            Ready::Prints(text) => printed.contains(text),
            Ready::Answers(..) if host.now() < probe_at => false,
            Ready::Answers(request, part) => {
                probe_at = host.now() + PROBE_EVERY;
                probe(host, port, request).is_ok_and(|answer| answer.contains(part))
            }
        };
        if is_ready {
            return Ok(());
        }
        let Some(next) = host.next_deadline(running.program).filter(|next| *next < limit) else { break };
        host.advance(next);
        host.expire(running.program)?;
    }
    Err(Failure::DidNotStart(recipe.kind.name(), printed.trim_end().lines().last().map(str::to_owned)).into())
}

fn probe(host: &mut dyn Host, port: u16, request: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    stream.write_all(request.as_bytes())?;
    stream.set_nonblocking(true)?;
    host.settle(&mut || {})?;
    Ok(String::from_utf8_lossy(&read_available(&mut stream).0).into_owned())
}

/// Empties the pipes of a server, which would otherwise block once they are full.
fn output(running: &StartedProgram) -> String {
    let mut bytes = Vec::new();
    for mut pipe in [&running.output, &running.errors] {
        // Ignore the error that a non-blocking pipe returns once it is empty.
        let _ = pipe.read_to_end(&mut bytes);
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

impl TestServer for ServerProcess {
    fn connect(&mut self, host: &mut dyn Host) -> io::Result<StoreLink> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port))?;
        stream.set_nonblocking(true)?;
        stream.set_nodelay(true)?;
        self.opened += 1;
        self.links.insert(self.opened, stream);
        host.restrict_to(Woken::Servers);
        host.settle(&mut || {})?;
        Ok(self.opened)
    }

    fn close(&mut self, link: StoreLink) {
        if let Some(stream) = self.links.remove(&link) {
            let _ = stream.shutdown(std::net::Shutdown::Both);
        }
    }

    fn send(&mut self, host: &mut dyn Host, link: StoreLink, bytes: &[u8]) -> io::Result<()> {
        let Some(stream) = self.links.get_mut(&link) else { return Ok(()) };
        let mut rest = bytes;
        self.replied = 0;
        while !rest.is_empty() {
            match stream.write(rest) {
                Ok(written) => rest = &rest[written..],
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    host.settle(&mut || {})?;
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                // The server has closed the connection. The next `receive` reports that.
                Err(_) => return Ok(()),
            }
        }
        host.await_answer(&mut || stream.peek(&mut [0]).is_ok())
    }

    fn receive(&mut self, host: &mut dyn Host) -> io::Result<Received> {
        if !host.has_run(self.running.program) {
            return Ok(Vec::new());
        }
        output(&self.running);
        let mut received = Vec::new();
        let ready = readable(self.links.values());
        for ((link, stream), _) in self.links.iter_mut().zip(ready).filter(|(_, is_ready)| *is_ready) {
            let (bytes, is_closed) = read_available(stream);
            self.replied += bytes.len();
            check_message_size(self.replied)?;
            if !bytes.is_empty() {
                received.push((*link, Some(bytes)));
            }
            if is_closed {
                received.push((*link, None));
            }
        }
        self.links.retain(|link, _| !received.contains(&(*link, None)));
        Ok(received)
    }

    fn next_deadline(&self, host: &dyn Host) -> Option<Instant> {
        host.next_deadline(self.running.program)
    }

    fn expire(&mut self, host: &mut dyn Host) -> io::Result<()> {
        host.expire(self.running.program)
    }

    fn restart(&mut self, host: &mut dyn Host, keeps_data: bool) -> io::Result<()> {
        match self.recipe.kind {
            ServerKind::Redis if keeps_data => {
                let commands = saved::restore_commands(self, host)?;
                self.relaunch(host, false)?;
                saved::restore(self, host, commands)
            }
            _ => self.relaunch(host, keeps_data),
        }
    }

    fn stop(&mut self, host: &mut dyn Host) -> io::Result<TempDir> {
        self.links.keys().copied().collect::<Vec<_>>().into_iter().for_each(|link| self.close(link));
        let (program, limit) = (self.running.program, host.now() + STARTUP);
        host.terminate(program);
        while host.settle(&mut || drop(output(&self.running)))? && host.exit_of(program).is_none() {
            let Some(next) = host.next_deadline(program).filter(|next| *next < limit) else { break };
            host.advance(next);
            host.expire(program)?;
        }
        // A server that did not stop in time recovers from its log at the next start.
        host.forget(program)?;
        scratch::copy_of(self.folder.path())
    }

    fn folder(&self) -> Option<&Path> {
        Some(self.folder.path())
    }

    fn frozen_copy(
        &mut self,
        host: &mut dyn Host,
        others: &mut Received,
    ) -> io::Result<Option<Box<dyn TestServer>>> {
        if self.recipe.kind != ServerKind::Redis {
            return Ok(None);
        }
        let link = self.connect(host)?;
        ask(self, host, link, b"SAVE\r\n", 1, others)?;
        self.close(link);
        let recipe = ServerRecipe { clock_error: -(LONG_AGO.0 as i64), ..self.recipe.kind.into() };
        Ok(Some(Box::new(ServerProcess::start_with(host, recipe, Some(self.folder.path()))?)))
    }

    fn programs(&self) -> Vec<ProgramId> {
        vec![self.running.program]
    }

    fn step_clock(&mut self, host: &mut dyn Host, nanos: i64) {
        host.step_clock(self.running.program, nanos);
    }
}

/// Returns whether each stream is readable. Uses a single system call, because a connection pool may have
/// dozens of streams.
fn readable<'a>(streams: impl Iterator<Item = &'a TcpStream>) -> Vec<bool> {
    let mut polled: Vec<_> = streams.map(|stream| PollFd::new(stream.as_fd(), PollFlags::POLLIN)).collect();
    let has_failed = poll(&mut polled, PollTimeout::ZERO).is_err();
    polled.iter().map(|polled| has_failed || polled.any() != Some(false)).collect()
}
