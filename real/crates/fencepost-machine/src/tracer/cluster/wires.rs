//! The tracer's ends of a machine's pipes and connections, and the outputs that come from them.

use super::forks::Handle;
use super::tcp_timers::TcpTimers;
use crate::cluster::{MachineId, MachineOutput, StreamId};
use crate::host::{Socket, output_pipe};
use crate::tracer::descriptor::Processes;
use crate::tracer::sys;
use fencepost_model::Instant;
use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags, EpollTimeout};
use nix::sys::socket::{MsgFlags, Shutdown, send, shutdown};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};

/// Longer lines are cut.
const MAX_LINE_BYTES: usize = 64 << 10;
/// The most lines of one step, and their most bytes. Further lines are dropped, and too many end the machine.
const MAX_LINES: usize = 20_000;
const MAX_PRINTED_BYTES: usize = 8 << 20;
/// A machine that sends or prints more in one step counts as busy.
const MAX_SENT_BYTES: usize = 128 << 20;
const MAX_UNREAD_BYTES: usize = 256 << 20;
const BUFFER_BYTES: usize = 64 << 10;
/// The keys of standard output and standard error among those of the streams.
const PIPES: [u64; 2] = [u64::MAX - 1, u64::MAX];

#[derive(Debug)]
pub(super) struct Wires {
    /// Lists the descriptors in the order in which the program has written to them.
    readable: Epoll,
    input: OwnedFd,
    unsent_input: VecDeque<u8>,
    /// Standard output and standard error, each with its incomplete line.
    pipes: [(OwnedFd, Vec<u8>); 2],
    streams: BTreeMap<StreamId, Stream>,
    /// The streams that have bytes or their end to deliver.
    pending: BTreeSet<StreamId>,
    buffer: Vec<u8>,
    outputs: Vec<MachineOutput>,
    amounts: Amounts,
}

/// The output of the current step.
#[derive(Debug, Default)]
struct Amounts {
    lines: usize,
    printed: usize,
    sent: usize,
    has_lost: bool,
}

#[derive(Debug)]
struct Stream {
    end: Handle,
    /// The program's end; `None` until it has accepted the connection.
    theirs: Option<Socket>,
    unsent: VecDeque<u8>,
    /// The bytes at the start that are not the program's. They stay unread while the handshake is pending.
    filler: usize,
    peer: Peer,
    has_peer_closed: bool,
    has_program_closed: bool,
}

/// The other end of a connection, as the timers of TCP know it.
#[derive(Debug)]
pub(super) struct Peer {
    pub machine: MachineId,
    pub timers: TcpTimers,
    /// Whether the program has sent bytes that the timers have not counted yet.
    pub has_new_bytes: bool,
}

impl Peer {
    pub fn new(machine: MachineId, now: Instant) -> Peer {
        Peer { machine, timers: TcpTimers::new(now), has_new_bytes: false }
    }
}

impl Wires {
    /// Also returns the program's standard input, output and error.
    pub fn new() -> io::Result<(Wires, [OwnedFd; 3])> {
        let ((their_input, input), (output, their_output), (errors, their_errors)) =
            (io::pipe()?, output_pipe()?, output_pipe()?);
        fcntl(&input, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        let readable = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC)?;
        for (pipe, key) in [&output, &errors].into_iter().zip(PIPES) {
            readable.add(pipe, EpollEvent::new(EpollFlags::EPOLLIN | EpollFlags::EPOLLET, key))?;
        }
        let wires = Wires {
            readable,
            input: input.into(),
            unsent_input: VecDeque::new(),
            pipes: [output, errors].map(|pipe| (pipe.into(), Vec::new())),
            streams: BTreeMap::new(),
            pending: BTreeSet::new(),
            buffer: vec![0; BUFFER_BYTES],
            outputs: Vec::new(),
            amounts: Amounts::default(),
        };
        Ok((wires, [their_input.into(), their_output, their_errors]))
    }

    pub fn add(&mut self, stream: StreamId, end: Handle, filler: usize, peer: Peer) -> nix::Result<()> {
        self.readable.add(&*end, EpollEvent::new(EpollFlags::EPOLLIN | EpollFlags::EPOLLET, stream.0))?;
        let new = Stream {
            end,
            theirs: None,
            unsent: VecDeque::new(),
            filler,
            peer,
            has_peer_closed: false,
            has_program_closed: false,
        };
        self.streams.insert(stream, new);
        Ok(())
    }

    /// Makes the program's end writable, after the handshake.
    pub fn establish(&mut self, id: StreamId) {
        if let Some(stream) = self.streams.get_mut(&id) {
            stream.skip_filler(&mut self.buffer);
            self.read_stream(id, EpollFlags::empty());
        }
    }

    pub fn remove(&mut self, id: StreamId) {
        self.streams.remove(&id);
    }

    pub fn set_their_end(&mut self, stream: StreamId, socket: Socket) {
        self.streams.entry(stream).and_modify(|it| it.theirs = Some(socket));
    }

    pub fn hear(&mut self, stream: StreamId, now: Instant) {
        self.streams.entry(stream).and_modify(|it| it.peer.timers.hear(now));
    }

    /// The streams that the program has, each with the inode of its end.
    pub fn peers(&mut self) -> impl Iterator<Item = (StreamId, u64, &mut Peer)> {
        let open = self.streams.iter_mut().filter(|(_, it)| !it.has_program_closed);
        open.filter_map(|(id, it)| Some((*id, it.theirs?.inode, &mut it.peer)))
    }

    pub fn send_line(&mut self, line: String) {
        self.unsent_input.extend(line.bytes().chain(*b"\n"));
    }

    pub fn send(&mut self, id: StreamId, bytes: Vec<u8>) {
        if let Some(stream) = self.streams.get_mut(&id).filter(|it| !it.has_peer_closed) {
            stream.unsent.extend(bytes);
            self.pending.insert(id);
        }
    }

    /// Lets the program read the end of the stream, after all bytes.
    pub fn finish(&mut self, id: StreamId) {
        if let Some(stream) = self.streams.get_mut(&id) {
            stream.has_peer_closed = true;
            self.pending.insert(id);
        }
    }

    /// Makes the program's calls on the stream fail.
    pub fn reset(&mut self, id: StreamId, processes: &Processes) {
        let Some(stream) = self.streams.remove(&id) else { return };
        // A Unix socket reports a reset if its peer is closed with unread bytes, so the program's end sends one.
        let theirs = stream.theirs.and_then(|socket| processes.find(socket));
        if let Some(Ok(theirs)) = theirs.map(|(process, number)| sys::copy_descriptor(process, number)) {
            let _ =
                send(Handle::from(theirs).as_raw_fd(), &[0], MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL);
        }
    }

    /// Adds an output after all that the program has written so far.
    pub fn emit(&mut self, output: MachineOutput) -> nix::Result<()> {
        self.drain()?;
        self.amounts.sent += size_of_val(&output);
        if let MachineOutput::Datagram { bytes, .. } = &output {
            self.amounts.sent += bytes.len();
        }
        self.outputs.push(output);
        Ok(())
    }

    /// Delivers what the program can take, and collects what it has written. Returns whether anything has changed.
    pub fn exchange(&mut self) -> nix::Result<bool> {
        let (before, mut has_delivered) = ((self.amounts.sent, self.unsent_input.len()), false);
        while !self.unsent_input.is_empty()
            && let Ok(written) = nix::unistd::write(&self.input, self.unsent_input.as_slices().0)
        {
            self.unsent_input.drain(..written);
        }
        self.drain()?;
        self.pending.retain(|id| {
            let Some(stream) = self.streams.get_mut(id) else { return false };
            let (unsent, is_done) = (stream.unsent.len(), stream.deliver());
            has_delivered |= is_done || stream.unsent.len() < unsent;
            if is_done && stream.has_peer_closed && stream.has_program_closed {
                self.streams.remove(id);
            }
            !is_done
        });
        Ok(has_delivered || before != (self.amounts.sent, self.unsent_input.len()))
    }

    fn drain(&mut self) -> nix::Result<()> {
        let mut events = [EpollEvent::empty(); 32];
        loop {
            let count = match self.readable.wait(&mut events, EpollTimeout::ZERO) {
                Err(Errno::EINTR) => continue,
                count => count?,
            };
            for event in &events[..count] {
                match PIPES.iter().position(|key| *key == event.data()) {
                    Some(pipe) => self.read_pipe(pipe),
                    None => self.read_stream(StreamId(event.data()), event.events()),
                }
            }
            if count < events.len() {
                return Ok(());
            }
        }
    }

    fn read_pipe(&mut self, pipe: usize) {
        let mut buffer = std::mem::take(&mut self.buffer);
        while let Ok(length @ 1..) = nix::unistd::read(&self.pipes[pipe].0, &mut buffer) {
            self.amounts.sent += length;
            for part in buffer[..length].split_inclusive(|byte| *byte == b'\n') {
                let (line, text) = (&mut self.pipes[pipe].1, part.strip_suffix(b"\n").unwrap_or(part));
                let room = MAX_LINE_BYTES - line.len();
                line.extend(&text[..text.len().min(room)]);
                self.amounts.has_lost |= text.len() > room;
                if text.len() < part.len() {
                    self.end_line(pipe);
                }
            }
        }
        self.buffer = buffer;
    }

    fn end_line(&mut self, pipe: usize) {
        let (line, amounts) = (std::mem::take(&mut self.pipes[pipe].1), &mut self.amounts);
        amounts.lines += 1;
        amounts.printed += line.len();
        if amounts.lines > MAX_LINES || amounts.printed > MAX_PRINTED_BYTES {
            amounts.has_lost = true;
        } else {
            let line = String::from_utf8_lossy(&line).into_owned();
            self.outputs.push(if pipe == 0 {
                MachineOutput::Line(line)
            } else {
                MachineOutput::ErrorLine(line)
            });
        }
    }

    fn read_stream(&mut self, id: StreamId, events: EpollFlags) {
        let Some(stream) = self.streams.get_mut(&id) else { return };
        if stream.filler > 0 && !events.contains(EpollFlags::EPOLLHUP) {
            return;
        }
        stream.skip_filler(&mut self.buffer);
        while !stream.has_program_closed {
            match nix::unistd::read(&*stream.end, &mut self.buffer) {
                Err(Errno::EAGAIN) => return,
                Err(Errno::EINTR) => {}
                Ok(length @ 1..) => {
                    self.amounts.sent += length;
                    stream.peer.has_new_bytes = true;
                    let new = &self.buffer[..length];
                    match self.outputs.last_mut() {
                        Some(MachineOutput::Data { stream, bytes }) if *stream == id => bytes.extend(new),
                        _ => self.outputs.push(MachineOutput::Data { stream: id, bytes: new.to_vec() }),
                    }
                }
                end => {
                    stream.has_program_closed = true;
                    self.outputs.push(MachineOutput::Closed { stream: id, reset: end.is_err() });
                }
            }
        }
        if events.contains(EpollFlags::EPOLLHUP) {
            self.streams.remove(&id);
        }
    }

    /// Collects the last output of a program that has ended, with its incomplete lines.
    pub fn drain_at_end(&mut self) -> nix::Result<()> {
        self.drain()?;
        for pipe in 0..PIPES.len() {
            if !self.pipes[pipe].1.is_empty() {
                self.end_line(pipe);
            }
        }
        Ok(())
    }

    pub fn is_flooded(&self) -> bool {
        self.amounts.sent > MAX_SENT_BYTES || self.amounts.lines > MAX_LINES
    }

    /// Whether the program has left too much unread. No sender is slowed down, as it would be by TCP.
    pub fn is_congested(&self) -> bool {
        let unread = self.pending.iter().filter_map(|id| self.streams.get(id)).map(|it| it.unsent.len());
        unread.sum::<usize>() > MAX_UNREAD_BYTES
    }

    /// Returns the outputs of the step, and whether any lines were dropped or cut.
    pub fn take_outputs(&mut self) -> (Vec<MachineOutput>, bool) {
        (std::mem::take(&mut self.outputs), std::mem::take(&mut self.amounts).has_lost)
    }
}

impl Stream {
    fn skip_filler(&mut self, buffer: &mut [u8]) {
        while self.filler > 0 {
            let part = &mut buffer[..self.filler.min(BUFFER_BYTES)];
            // The bytes are there, so this neither blocks nor fails.
            self.filler -=
                nix::unistd::read(&*self.end, part).ok().filter(|it| *it > 0).unwrap_or(self.filler);
        }
    }

    /// Sends what the socket can take. Returns whether nothing is left.
    fn deliver(&mut self) -> bool {
        while !self.unsent.is_empty() {
            match send(self.end.as_raw_fd(), self.unsent.as_slices().0, MsgFlags::MSG_NOSIGNAL) {
                Ok(sent) => drop(self.unsent.drain(..sent)),
                Err(Errno::EAGAIN) => return false,
                Err(Errno::EINTR) => {}
                // The program no longer reads.
                Err(_) => self.unsent.clear(),
            }
        }
        if self.has_peer_closed {
            // This cannot fail for a connected socket.
            let _ = shutdown(self.end.as_raw_fd(), Shutdown::Write);
        }
        true
    }
}
