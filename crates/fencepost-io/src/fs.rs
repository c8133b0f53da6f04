//! Files, as in `tokio::fs`. Each simulated machine has a disk of its own, which a power cut takes back to what was
//! synced.

use crate::simulated::{Access, Either, Machine, OpenFile};
use std::io::{self, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncSeek, AsyncWrite, AsyncWriteExt, ReadBuf};

pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path).await?.read_to_end(&mut bytes).await?;
    Ok(bytes)
}

pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Replaces the content of a file. Like tokio's, it does not sync.
pub async fn write(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
    let mut file = File::create(path).await?;
    file.write_all(content.as_ref()).await?;
    file.flush().await
}

pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    match Machine::current() {
        Some(machine) => machine.disk().rename(from.as_ref(), to.as_ref()),
        None => tokio::fs::rename(from, to).await,
    }
}

pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    match Machine::current() {
        Some(machine) => machine.disk().remove(path.as_ref()).map(drop),
        None => tokio::fs::remove_file(path).await,
    }
}

pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    match Machine::current() {
        Some(machine) => machine.disk().create_folders(path.as_ref()),
        None => tokio::fs::create_dir_all(path).await,
    }
}

pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match Machine::current() {
        Some(machine) => Ok(machine.disk().find(path.as_ref()).is_ok()),
        None => tokio::fs::try_exists(path).await,
    }
}

#[derive(Clone, Debug, Default)]
pub struct OpenOptions(Access);

macro_rules! setters {
    ($($name:ident)*) => {$(
        pub fn $name(&mut self, $name: bool) -> &mut OpenOptions {
            self.0.$name = $name;
            self
        }
    )*};
}

impl OpenOptions {
    pub fn new() -> OpenOptions {
        OpenOptions::default()
    }

    setters!(read write append truncate create create_new);

    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        if let Some(machine) = Machine::current() {
            return OpenFile::open(machine, path.as_ref(), self.0).map(|file| File(Either::Simulated(file)));
        }
        let Access { read, write, append, truncate, create, create_new } = self.0;
        let mut real = tokio::fs::OpenOptions::new();
        real.read(read).write(write).append(append).truncate(truncate).create(create).create_new(create_new);
        real.open(path).await.map(|file| File(Either::Real(file)))
    }
}

#[derive(Debug)]
pub struct File(Either<tokio::fs::File, OpenFile>);

impl File {
    pub async fn open(path: impl AsRef<Path>) -> io::Result<File> {
        File::options().read(true).open(path).await
    }

    pub async fn create(path: impl AsRef<Path>) -> io::Result<File> {
        File::options().write(true).create(true).truncate(true).open(path).await
    }

    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    pub async fn sync_all(&self) -> io::Result<()> {
        either!(&self.0, file => file.sync_all().await)
    }

    pub async fn sync_data(&self) -> io::Result<()> {
        match &self.0 {
            Either::Real(file) => file.sync_data().await,
            Either::Simulated(file) => file.sync_all().await,
        }
    }

    pub async fn set_len(&self, size: u64) -> io::Result<()> {
        match &self.0 {
            Either::Real(file) => file.set_len(size).await,
            Either::Simulated(file) => file.set_len(size),
        }
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match &mut self.0 {
            Either::Real(file) => Pin::new(file).poll_read(cx, to),
            Either::Simulated(file) => Poll::Ready(file.read(to)),
        }
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match &mut self.0 {
            Either::Real(file) => Pin::new(file).poll_write(cx, bytes),
            Either::Simulated(file) => Poll::Ready(file.write(bytes)),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if let Either::Real(file) = &mut self.0 { Pin::new(file).poll_flush(cx) } else { Poll::Ready(Ok(())) }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        match &mut self.0 {
            Either::Real(file) => Pin::new(file).start_seek(to),
            Either::Simulated(file) => file.seek(to),
        }
    }

    fn poll_complete(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<u64>> {
        match &mut self.0 {
            Either::Real(file) => Pin::new(file).poll_complete(cx),
            Either::Simulated(file) => Poll::Ready(Ok(file.position)),
        }
    }
}
