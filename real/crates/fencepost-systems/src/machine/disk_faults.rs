//! Passes the simulator's faults of a disk on to a machine's real folder, and their effects back to the story.

use crate::run::Run;
use fencepost_disk::{PowerCut, WIPED};
use fencepost_model::FaultKind;
use fencepost_sim::ServerContext;
use std::io;

pub(super) fn pass_on_errors(run: &mut Run, world: &mut ServerContext<'_>) {
    run.programs.set_disk_errors(world.me(), world.disk_fails().then(|| world.random()));
}

/// Applies the faults that have hit the disk while the program was down.
pub(super) fn before_start(run: &mut Run, world: &mut ServerContext<'_>) -> io::Result<()> {
    pass_on_errors(run, world);
    world.take_disk_damage().into_iter().try_for_each(|fault| damage(run, world, fault))
}

pub(super) fn lose_power(run: &mut Run, world: &mut ServerContext<'_>) -> io::Result<()> {
    let (process, faults) = (world.me(), world.take_disk_damage());
    if run.keeps_data && !faults.contains(&FaultKind::Wipe) {
        if run.programs.has_mapped_files(process) {
            run.cannot_give("a `power-cut` while it writes to files that are mapped into memory");
        }
        let cut =
            if run.has_harsh_io { PowerCut::drawn(|| world.random()) } else { PowerCut::losing_everything() };
        let story = run.programs.lose_unsynced(process, cut)?;
        story.into_iter().filter(|_| run.has_harsh_io).for_each(|what| world.report_file(|| what));
    }
    faults.into_iter().try_for_each(|fault| damage(run, world, fault))
}

fn damage(run: &mut Run, world: &mut ServerContext<'_>, fault: FaultKind) -> io::Result<()> {
    if fault == FaultKind::Wipe {
        world.report_file(|| WIPED.to_owned());
        return run.programs.wipe(world.me());
    }
    match run.programs.corrupt(world.me(), &mut || world.random())? {
        Some(what) => world.report_file(|| what),
        None => run.cannot_give("the fault `corrupt` while it has no data in its folder"),
    }
    Ok(())
}
