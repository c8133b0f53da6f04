//! The simulated counterpart of tokio's `File`. It runs one call at a time, and a write returns before it is done.

use super::blocking::{Blocking, blocking};
use super::descriptor::Descriptor;
use super::disk::{Access, absolute};
use super::machine::{Call, Machine};
use std::future::poll_fn;
use std::io::{self, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};
use tokio::sync::Mutex;

/// The most that tokio reads or writes in one call.
const MAX_CHUNK: usize = 2 << 20;

#[derive(Debug)]
pub(crate) struct OpenFile {
    machine: Arc<Machine>,
    file: Descriptor,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    running: Option<Blocking<Outcome>>,
    position: u64,
    /// The bytes at `position` that a read has fetched.
    unread: Vec<u8>,
    /// The error of a write, which the next write or flush returns.
    write_error: Option<io::Error>,
}

#[derive(Debug)]
enum Outcome {
    Read(io::Result<Vec<u8>>),
    /// With the new position.
    Written(u64, io::Result<()>),
    /// The position after a seek or a change of the length.
    Moved(io::Result<u64>),
}

/// The result of a call that is no write.
enum Finished {
    Nothing,
    Read(io::Result<()>),
    Moved(io::Result<()>),
}

impl State {
    fn start(&mut self, call: Blocking<Outcome>) {
        self.unread.clear();
        self.running = Some(call);
    }

    /// Waits for the running call, if there is one.
    fn poll_finish(&mut self, cx: &mut Context<'_>) -> Poll<Finished> {
        let Some(running) = &mut self.running else { return Poll::Ready(Finished::Nothing) };
        let outcome = ready!(Pin::new(running).poll(cx));
        self.running = None;
        Poll::Ready(match outcome {
            Outcome::Read(result) => Finished::Read(result.map(|bytes| self.unread = bytes)),
            Outcome::Moved(result) => Finished::Moved(result.map(|position| self.position = position)),
            Outcome::Written(position, result) => {
                (self.position, self.write_error) = (position, result.err());
                Finished::Nothing
            }
        })
    }

    fn poll_position(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<u64>> {
        self.poll_finish(cx)
            .map(|it| if let Finished::Moved(Err(error)) = it { Err(error) } else { Ok(self.position) })
    }

    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_finish(cx).map(|_| self.write_error.take().map_or(Ok(()), Err))
    }
}

impl OpenFile {
    pub async fn open(machine: Arc<Machine>, path: &Path, access: Access) -> io::Result<OpenFile> {
        let path = absolute(path);
        let file = blocking(&machine, move |machine, _| Descriptor::open(machine, &path, access)).await?;
        Ok(OpenFile { machine, file, state: Mutex::default() })
    }

    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        if !self.machine.is_harsh {
            return self.file.set_length(&self.machine, length);
        }
        let mut state = self.state.lock().await;
        poll_fn(|cx| state.poll_finish(cx)).await;
        let (file, position) = (self.file.clone(), state.position);
        state.start(blocking(&self.machine, move |machine, _| {
            Outcome::Moved(file.set_length(machine, length).map(|()| position))
        }));
        poll_fn(|cx| state.poll_position(cx)).await.map(drop)
    }

    pub async fn sync_all(&self) -> io::Result<()> {
        let mut state = if self.machine.is_harsh { Some(self.state.lock().await) } else { None };
        if let Some(state) = &mut state {
            poll_fn(|cx| state.poll_finish(cx)).await;
            // tokio's sync does not return the error of a write. But here the disk that refused it fails the sync too.
            if state.write_error.as_ref().is_some_and(|error| error.raw_os_error() == Some(libc::EIO)) {
                return Err(io::Error::from_raw_os_error(libc::EIO));
            }
        }
        self.machine.ask(|answer| Call::Sync(self.file.begin_sync(&self.machine), answer)).await
    }

    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }
}

impl AsyncRead for OpenFile {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, to: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let OpenFile { machine, file, state } = self.get_mut();
        let state = state.get_mut();
        loop {
            match ready!(state.poll_finish(cx)) {
                Finished::Read(result) => break result?,
                _ if !state.unread.is_empty() || to.remaining() == 0 => break,
                _ => {}
            }
            let (file, position, most) = (file.clone(), state.position, chunk(machine, to.remaining()));
            state.start(blocking(machine, move |machine, _| {
                Outcome::Read(file.read(machine, position, most))
            }));
        }
        let count = state.unread.len().min(to.remaining());
        to.put_slice(state.unread.drain(..count).as_slice());
        state.position += count as u64;
        Poll::Ready(Ok(()))
    }
}

fn chunk(machine: &Machine, wanted: usize) -> usize {
    if machine.is_harsh { wanted.min(MAX_CHUNK) } else { wanted }
}

impl AsyncWrite for OpenFile {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let OpenFile { machine, file, state } = self.get_mut();
        let (state, count) = (state.get_mut(), chunk(machine, bytes.len()));
        ready!(state.poll_flush(cx))?;
        let (file, mut position, bytes) = (file.clone(), state.position, bytes[..count].to_vec());
        state.start(blocking(machine, move |machine, world| {
            let result = file.write(machine, world, &mut position, &bytes);
            Outcome::Written(position, result)
        }));
        if machine.is_harsh { Poll::Ready(Ok(count)) } else { state.poll_flush(cx).map_ok(|()| count) }
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.get_mut().state.get_mut().poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl AsyncSeek for OpenFile {
    fn start_seek(self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        let OpenFile { machine, file, state } = self.get_mut();
        let state = state.get_mut();
        if state.running.is_some() {
            return Err(io::Error::other("another call on the file is pending; call `poll_complete` first"));
        }
        let (file, position) = (file.clone(), state.position);
        state.start(blocking(machine, move |machine, _| Outcome::Moved(file.seek(machine, position, to))));
        Ok(())
    }

    fn poll_complete(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<u64>> {
        self.get_mut().state.get_mut().poll_position(cx)
    }
}
