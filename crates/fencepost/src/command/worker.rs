//! `fencepost worker`: the example program that `fencepost try` runs if it is given none.

use crate::output::print_stderr;
use clap::Args;
use fencepost_model::Span;
use fencepost_sweep::Exit;
use fencepost_try::worker::{fenced, unfenced};
use std::time::Duration;

#[derive(Debug, Args)]
pub(crate) struct WorkerArgs {
    /// Send a fencing token with each write
    #[arg(long)]
    pub fenced: bool,
    /// Duration of the lease
    #[arg(long, value_name = "TIME", default_value = "30s", hide = true)]
    pub lease: Span,
    /// Port of Redis
    #[arg(long, value_name = "PORT", default_value_t = 6379, hide = true)]
    pub redis: u16,
}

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
