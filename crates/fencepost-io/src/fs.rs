//! Files, as in `tokio::fs`. Each simulated machine has a disk of its own, on which a power cut may undo
//! whatever was not synced.

use crate::simulated::{Access, Either, Machine, OpenFile, paths};
use std::io::{self, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    match Machine::current() {
        Some(machine) => paths::read(&machine, path.as_ref()).await,
        None => tokio::fs::read(path).await,
    }
}

pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Replaces the content of a file. Like tokio's, it does not sync.
pub async fn write(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
    match Machine::current() {
        Some(machine) => paths::write(&machine, path.as_ref(), content.as_ref().to_vec()).await,
        None => tokio::fs::write(path, content).await,
    }
}

pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    match Machine::current() {
        Some(machine) => paths::rename(&machine, from.as_ref(), to.as_ref()).await,
        None => tokio::fs::rename(from, to).await,
    }
}

pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    match Machine::current() {
        Some(machine) => paths::remove_file(&machine, path.as_ref()).await,
        None => tokio::fs::remove_file(path).await,
    }
}

pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    match Machine::current() {
        Some(machine) => paths::create_dir_all(&machine, path.as_ref()).await,
        None => tokio::fs::create_dir_all(path).await,
    }
}

pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match Machine::current() {
        Some(machine) => paths::try_exists(&machine, path.as_ref()).await,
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
            return OpenFile::open(machine, path.as_ref(), self.0)
                .await
                .map(|file| File(Either::Simulated(file)));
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
        either!(&self.0, file => file.sync_data().await)
    }

    pub async fn set_len(&self, size: u64) -> io::Result<()> {
        either!(&self.0, file => file.set_len(size).await)
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        either!(&mut self.0, file => Pin::new(file).poll_read(cx, to))
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        either!(&mut self.0, file => Pin::new(file).poll_write(cx, bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        either!(&mut self.0, file => Pin::new(file).poll_flush(cx))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        either!(&mut self.0, file => Pin::new(file).start_seek(to))
    }

    fn poll_complete(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<u64>> {
        either!(&mut self.0, file => Pin::new(file).poll_complete(cx))
    }
}
