//! Joins the parts of a `fencepost verify` that was split between machines.

use super::parts::{Part, check_numbers, differ, read_all, sort_out};
use super::{MergeArgs, MergeFormat};
use crate::command::run::args::RunFormat;
use crate::command::verify::results::{Outputs, Verification};
use fencepost_sweep::{Exit, OutputFolder, Partition, Refused};
use std::path::PathBuf;

impl Part for Verification {
    fn partition(&self) -> Partition {
        Verification::partition(self)
    }

    fn is_stopped(&self) -> bool {
        Verification::is_stopped(self)
    }
}

pub(super) fn merge(files: &[PathBuf], folders: &[PathBuf], args: &MergeArgs) -> Result<Exit, Refused> {
    let mut parts: Vec<Verification> = read_all("verify", files, folders, args)?;
    if let Some((file, _)) = files.iter().zip(&parts).find(|(_, part)| part.answers.is_empty()) {
        return Err(Refused::unreadable(file, "it has no lock", "run this part again"));
    }
    parts.iter_mut().flat_map(|part| &mut part.answers).for_each(|answer| answer.migrate());
    sort_out(&mut parts);
    check_numbers(&Vec::from_iter(parts.iter().map(Verification::partition)))?;
    let mut whole = parts.remove(0);
    for part in parts {
        if let Some(difference) = whole.difference(&part) {
            return Err(differ(whole.partition(), part.partition(), difference));
        }
        whole.answers.iter_mut().zip(part.answers).for_each(|(all, one)| all.merge(one));
    }
    whole.answers.iter_mut().for_each(|answer| answer.partition = None);
    OutputFolder::at(&args.out).create_empty()?;
    let format = if args.format == MergeFormat::Github { RunFormat::Github } else { RunFormat::Pretty };
    whole.publish(&Outputs { format, junit: args.junit.as_deref(), html: None, out: Some(&args.out) })
}
