//! Compiles the programs of a release. Zig is the linker, because it can target another processor and an old glibc.
//!
//! `cargo xtask dist` compiles one optimised program for x86-64 and one for aarch64, with madsim. It links them
//! with `cargo-zigbuild` against glibc 2.28, and installs that tool from `real/packages/requirements.txt` into
//! `target/dist/tools`. The link is dynamic: madsim looks up functions of libc at run time, and a statically linked
//! program aborts.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::{GLIBC, Machine, Release};
use crate::process::{self, BuildRuntime, output_of};

/// An executable of the release.
pub struct Program {
    pub name: &'static str,
    /// The path of the program's `Cargo.toml`, relative to the repository root.
    pub manifest: &'static str,
    runtime: BuildRuntime,
}

pub const MAIN: Program =
    Program { name: "fencepost", manifest: "Cargo.toml", runtime: BuildRuntime::Madsim };
/// `fencepost-copy`, the helper executable that `fencepost merge s3://…` starts to download results.
pub const COPIER: Program = Program {
    name: "fencepost-copy",
    manifest: "crates/fencepost-copy/Cargo.toml",
    runtime: BuildRuntime::Bare,
};

/// Installs the tools in `real/packages/requirements.txt`. Fails if Rust cannot compile for one of the machines.
pub fn prepare(release: &Release, machines: &[Machine]) -> io::Result<()> {
    for target in machines.iter().map(Machine::target) {
        let libraries =
            output_of(Command::new("rustc").args(["--print", "target-libdir", "--target", &target]))?;
        if !Path::new(&libraries).exists() {
            return Err(io::Error::other(format!("run `rustup target add {target}`, or pass `--native`")));
        }
    }
    if !release.tool("pip").exists() {
        output_of(Command::new("python3").args(["-m", "venv"]).arg(release.folder.join("tools")))?;
    }
    let requirements = release.root.join("real/packages/requirements.txt");
    output_of(Command::new(release.tool("pip")).args(["install", "-r"]).arg(requirements)).map(drop)
}

/// Builds a program and returns its path.
pub fn build(release: &Release, program: &Program, machine: Machine, profile: &str) -> io::Result<PathBuf> {
    let Program { name, manifest, runtime } = program;
    let target = format!("{}.{GLIBC}", machine.target());
    let args = ["zigbuild", "--locked", "--manifest-path", manifest, "-p", name, "--profile", profile];
    let mut build = process::cargo(&release.root, *runtime, &args);
    let path = std::env::var_os("PATH").unwrap_or_default();
    let path = std::env::join_paths([release.tool("")].into_iter().chain(std::env::split_paths(&path)));
    build.args(["--target", &target]).env("PATH", path.map_err(io::Error::other)?);
    // Use a separate target folder, because the release's compiler flags differ from those of all other
    // builds.
    let folder = release.folder.join("build").join(name);
    build.env("CARGO_TARGET_DIR", &folder);
    build.env("CARGO_ENCODED_RUSTFLAGS", reproducible_flags(&release.root, *runtime));
    process::run(build)?;
    Ok(folder.join(machine.target()).join(if profile == "dev" { "debug" } else { profile }).join(name))
}

/// Returns the compiler flags for a release build: those that select the runtime, plus flags that keep this
/// machine's paths out of panic messages.
fn reproducible_flags(root: &Path, runtime: BuildRuntime) -> String {
    let mut flags: Vec<String> = runtime.flags().split_whitespace().map(str::to_owned).collect();
    let home = std::env::var_os("HOME").map(|home| PathBuf::from(home).join(".cargo"));
    let crates = std::env::var_os("CARGO_HOME").map(PathBuf::from).or(home);
    let places = [(Some(root.to_owned()), "fencepost"), (crates, "cargo")];
    for (folder, name) in places.into_iter().filter_map(|(folder, name)| Some((folder?, name))) {
        flags.push(format!("--remap-path-prefix={}={name}", folder.display()));
    }
    flags.join("\x1f")
}
