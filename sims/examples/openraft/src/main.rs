//! The command line of fencepost, with the locks of this example.

fn main() -> std::process::ExitCode {
    let add = |all: fencepost::Catalogue, (name, bug)| all.with(name, openraft_lock::system(bug));
    fencepost::run_cli(openraft_lock::LOCKS.into_iter().fold(fencepost::catalogue(), add))
}
