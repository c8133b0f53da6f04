//! `fencepost prune`: deletes old stored runs.

use clap::Args;
use fencepost_sweep::Refused;
use fencepost_sweep::store::{KEEP, KeepReason, Pruning, REPORTS, pruning};
use std::path::Path;

#[derive(Debug, Args)]
pub(crate) struct PruneArgs {
    /// Number of newest runs to keep
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub keep: usize,
    /// List the runs that would be deleted, without deleting them
    #[arg(long)]
    pub dry_run: bool,
}

pub(crate) fn prune(args: &PruneArgs) -> Result<String, Refused> {
    let pruning = pruning(Path::new(REPORTS), args.keep)?;
    if !args.dry_run {
        pruning.apply()?;
    }
    Ok(describe(&pruning, args.dry_run))
}

fn describe(pruning: &Pruning, dry_run: bool) -> String {
    let deleted = if dry_run { "would delete" } else { "deleted" };
    let gone = pruning.goes.iter().map(|dir| {
        let rest =
            if !dry_run && dir.exists() { " (except the files that you added or changed)" } else { "" };
        format!("  {deleted:<12}  {}{rest}\n", dir.display())
    });
    let stays = pruning.stays.iter().filter(|(_, why)| *why != KeepReason::New);
    let kept = stays.map(|(dir, why)| format!("  {:<12}  {} ({})\n", "kept", dir.display(), word(*why)));
    let text: String = gone.chain(kept).collect();
    match text.as_str() {
        "" => format!("Nothing to delete: {} runs are stored.\n", pruning.stays.len()),
        _ => text,
    }
}

fn word(why: KeepReason) -> String {
    match why {
        KeepReason::New => "one of the newest".to_owned(),
        KeepReason::Marked => format!("it contains a file `{KEEP}`"),
        KeepReason::Latest => "`latest` points to it".to_owned(),
        KeepReason::Written => "it is being written".to_owned(),
        KeepReason::Foreign => "this version cannot read it".to_owned(),
        KeepReason::NoManifest => "it has no list of fencepost's own files; delete it yourself".to_owned(),
    }
}
