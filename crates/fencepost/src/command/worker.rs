//! `fencepost worker`: the example program that `fencepost try` runs if it is given none.

use crate::args::WorkerArgs;
use crate::output::print_stderr;
use fencepost_explore::Exit;
use fencepost_try::worker::{fenced, unfenced};
use std::time::Duration;

pub(crate) fn worker(args: &WorkerArgs) -> Exit {
    let work = if args.fenced { fenced } else { unfenced };
    match work(args.redis, Duration::from_nanos(args.lease.0)) {
        Ok(()) => Exit::AsExpected,
        Err(error) => {
            print_stderr(&format!("error: {error}\n"));
            Exit::Unexpected
        }
    }
}
