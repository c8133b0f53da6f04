//! Stands in for the cluster on systems without the tracer.

use super::{ClockReading, MachineId, MachineInput, MachineOutput, RoundTrips, StreamId};
use crate::host::ProgramCommand;
use fencepost_disk::PowerCut;
use fencepost_model::StopFlag;
use std::io;
use std::net::Ipv4Addr;
use std::path::PathBuf;

#[derive(Debug)]
pub enum Cluster {}

impl Cluster {
    pub fn new(_: u64, _: StopFlag) -> io::Result<Cluster> {
        Err(io::Error::new(io::ErrorKind::Unsupported, "real systems need Linux on x86-64 or aarch64"))
    }

    pub fn add_machine(&mut self, _: &str) -> io::Result<MachineId> {
        match *self {}
    }

    pub fn address(&self, _: MachineId) -> Ipv4Addr {
        match *self {}
    }

    pub fn folder(&self, _: MachineId) -> PathBuf {
        match *self {}
    }

    pub fn real_folder(&self, _: MachineId) -> PathBuf {
        match *self {}
    }

    pub fn start(
        &mut self,
        _: MachineId,
        _: &ProgramCommand,
        _: ClockReading,
    ) -> io::Result<Vec<MachineOutput>> {
        match *self {}
    }

    pub fn step(&mut self, _: MachineId, _: ClockReading, _: MachineInput) -> io::Result<Vec<MachineOutput>> {
        match *self {}
    }

    pub fn keep_user_and_tmp(&mut self) {
        match *self {}
    }

    pub fn set_round_trips(&mut self, _: MachineId, _: RoundTrips) {
        match *self {}
    }

    pub fn new_stream(&mut self) -> StreamId {
        match *self {}
    }

    pub fn next_deadline(&self, _: MachineId) -> Option<u64> {
        match *self {}
    }

    pub fn kill(&mut self, _: MachineId) -> io::Result<()> {
        match *self {}
    }

    pub fn keep_names_and_lengths(&mut self, _: MachineId) {
        match *self {}
    }

    pub fn keep_names(&mut self, _: MachineId) {
        match *self {}
    }

    pub fn set_disk_errors(&mut self, _: MachineId, _: Option<u64>) {
        match *self {}
    }

    pub fn corrupt(
        &mut self,
        _: MachineId,
        _: &[&str],
        _: &mut dyn FnMut() -> u64,
    ) -> io::Result<Option<String>> {
        match *self {}
    }

    pub fn lose_unsynced(&mut self, _: MachineId, _: &mut PowerCut<'_>) -> io::Result<Vec<String>> {
        match *self {}
    }

    pub fn write_back(&mut self, _: MachineId) {
        match *self {}
    }

    pub fn has_mapped_files(&self, _: MachineId) -> bool {
        match *self {}
    }

    pub fn wipe(&mut self, _: MachineId) -> io::Result<()> {
        match *self {}
    }
}
