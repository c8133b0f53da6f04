//! Joins the parts of a `fencepost verify` that was split between machines.

use super::parts::{check_numbers, differ, read_all};
use super::{MergeArgs, MergeFormat};
use crate::command::run::args::RunFormat;
use crate::command::verify::results::{Outputs, Verification};
use fencepost_sweep::{Exit, OutputFolder, Partition, Refused};
use std::path::PathBuf;

pub(super) fn merge(files: &[PathBuf], folders: &[PathBuf], args: &MergeArgs) -> Result<Exit, Refused> {
    let mut parts: Vec<Verification> = read_all("verify", files, folders, args)?;
    if let Some((file, _)) = files.iter().zip(&parts).find(|(_, part)| part.answers.is_empty()) {
        return Err(Refused::unreadable(file, "it has no lock", "run this part again"));
    }
    parts.iter_mut().flat_map(|part| &mut part.answers).for_each(|answer| answer.migrate());
    let number = |part: &Verification| part.answers[0].partition.unwrap_or(Partition { part: 1, of: 1 });
    parts.sort_by_key(number);
    check_numbers(&Vec::from_iter(parts.iter().map(number)))?;
    let mut whole = parts.remove(0);
    for part in parts {
        let differences = [
            (whole.version != part.version, "the version of fencepost"),
            (whole.effort != part.effort, "`--effort` or `--for`"),
            (
                whole
                    .answers
                    .iter()
                    .map(|it| (&it.variant, &it.settings))
                    .ne(part.answers.iter().map(|it| (&it.variant, &it.settings))),
                "their locks",
            ),
        ];
        if let Some((_, difference)) = differences.iter().find(|(differs, _)| *differs) {
            return Err(differ(number(&whole), number(&part), difference));
        }
        whole.answers.iter_mut().zip(part.answers).for_each(|(all, one)| all.merge(one));
    }
    whole.answers.iter_mut().for_each(|answer| answer.partition = None);
    OutputFolder::at(&args.out).create_empty()?;
    let format = if args.format == MergeFormat::Github { RunFormat::Github } else { RunFormat::Pretty };
    whole.publish(&Outputs { format, junit: args.junit.as_deref(), html: None, out: Some(&args.out) })
}
