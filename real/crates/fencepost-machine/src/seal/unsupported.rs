//! Stands in for the seal on systems without Linux's namespaces.

use std::io;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub fn gain_rights() {}

pub fn show_counter_frequency() -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[derive(Clone, Debug, Default)]
pub struct OutsideNetwork(());

impl OutsideNetwork {
    pub fn connect(&self, address: &str) -> io::Result<TcpStream> {
        TcpStream::connect(address)
    }
}

pub fn enter_private_network() -> io::Result<OutsideNetwork> {
    Err(io::ErrorKind::Unsupported.into())
}

#[derive(Debug)]
pub enum Overlays {}

#[derive(Debug)]
pub enum Overlay {}

impl Overlays {
    pub fn new(_: &Path) -> io::Result<Arc<Overlays>> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(crate) fn above(base: Arc<Overlay>) -> Overlays {
        match *base {}
    }

    pub(crate) fn above_copy(base: &Overlay, _: &mut crate::tree_copier::TreeCopier) -> io::Result<Overlays> {
        match *base {}
    }

    pub(crate) fn take(&self) -> io::Result<Overlay> {
        match *self {}
    }
}

impl Overlay {
    pub(crate) fn root(&self) -> PathBuf {
        match *self {}
    }

    pub(crate) fn enter(&self) -> nix::Result<()> {
        match *self {}
    }

    pub(crate) fn enter_with(&self, _: &Overlay, _: &[std::ffi::CString]) -> nix::Result<()> {
        match *self {}
    }

    pub(crate) fn enter_except(&self, _: &std::ffi::CStr) -> nix::Result<()> {
        match *self {}
    }
}
