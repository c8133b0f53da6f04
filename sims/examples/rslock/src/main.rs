//! The command line of fencepost, with rslock added.

fn main() -> std::process::ExitCode {
    fencepost::run_cli(fencepost::catalogue().with("rslock", rslock_example::system()))
}
