//! `cargo xtask dist` packs a release for this kind of machine as one archive: both programs, the man
//! pages, completions for shells, the licences of everything in it, and the README.
//!
//! The same source and toolchain give the same archive, byte for byte. Names are sorted, and it
//! contains no time, user or folder of this machine.

mod archive;
mod licences;

use std::env::consts::{ARCH, EXE_SUFFIX, OS};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::process::{self, BuildRuntime, output_of};

const SHELLS: &[&str] = &["bash", "elvish", "fish", "powershell", "zsh"];
/// Files from the root of the repository that are packed as well.
const DOCUMENTS: &[&str] = &["LICENSE-APACHE", "LICENSE-MIT", "README.md"];

/// An executable to build and pack into the release archive.
struct Program {
    name: &'static str,
    /// The path of the program's `Cargo.toml`, relative to the repository root.
    manifest: &'static str,
    runtime: BuildRuntime,
}

const MAIN: Program = Program { name: "fencepost", manifest: "Cargo.toml", runtime: BuildRuntime::Madsim };
/// `fencepost-copy`, the helper executable that `fencepost merge s3://…` starts to download results.
const COPIER: Program = Program {
    name: "fencepost-copy",
    manifest: "crates/fencepost-copy/Cargo.toml",
    runtime: BuildRuntime::Bare,
};

pub fn run(root: &Path, profile: &str) -> io::Result<()> {
    let dist_folder = process::target(root).join("dist");
    let binary = build(root, &dist_folder, &MAIN, profile)?;
    // Build `fencepost-copy` with a standard cargo profile, because `dist` is defined only in the main
    // workspace.
    let copier = build(root, &dist_folder, &COPIER, if profile == "dev" { profile } else { "release" })?;
    let name = format!("fencepost-{}-{ARCH}-{OS}", env!("CARGO_PKG_VERSION"));
    let stage = dist_folder.join(&name);
    stage_all(root, [&binary, &copier].map(PathBuf::as_path), &stage)
        .map_err(|error| io::Error::other(format!("{}: {error}", stage.display())))?;
    smoke_test(&stage)?;
    let archive = dist_folder.join(format!("{name}.tar.gz"));
    archive::write(&stage, &name, &archive)
        .map_err(|error| io::Error::other(format!("{}: {error}", archive.display())))?;
    println!("Wrote  {}", archive.display());
    Ok(())
}

/// Builds a program and returns its path.
fn build(root: &Path, dist_folder: &Path, program: &Program, profile: &str) -> io::Result<PathBuf> {
    let Program { name, manifest, runtime } = program;
    let args = ["build", "--locked", "--manifest-path", manifest, "-p", name, "--profile", profile];
    let mut build = process::cargo(root, *runtime, &args);
    // Use a separate target folder, because the release's compiler flags differ from those of all other
    // builds.
    let folder = dist_folder.join("build").join(name);
    build.env("CARGO_TARGET_DIR", &folder);
    build.env("CARGO_ENCODED_RUSTFLAGS", reproducible_flags(root, *runtime));
    process::run(build)?;
    let folder = folder.join(if profile == "dev" { "debug" } else { profile });
    Ok(folder.join(format!("{name}{EXE_SUFFIX}")))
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

fn stage_all(root: &Path, [binary, copier]: [&Path; 2], stage: &Path) -> io::Result<()> {
    if stage.exists() {
        fs::remove_dir_all(stage)?;
    }
    fs::create_dir_all(stage.join("completions"))?;
    fs::copy(binary, stage.join(MAIN.name))?;
    fs::copy(copier, stage.join(COPIER.name))?;
    for document in DOCUMENTS {
        fs::copy(root.join(document), stage.join(document))?;
    }
    let pages = stage.join("man/man1");
    output_of(Command::new(binary).arg("man").arg("--out").arg(&pages))?;
    for shell in SHELLS {
        let script = output_of(Command::new(binary).args(["completions", shell]))?;
        fs::write(stage.join("completions").join(format!("fencepost.{shell}")), script + "\n")?;
    }
    let licences =
        licences::collect_licences(&[&MAIN, &COPIER].map(|one| (root.join(one.manifest), one.name)))?;
    fs::write(stage.join("LICENCES-OF-OTHERS.txt"), licences)
}

/// Runs the packed programs as their users will, outside the repository. A statically linked binary
/// would fail here, because madsim looks up functions of libc at run time.
fn smoke_test(stage: &Path) -> io::Result<()> {
    output_of(Command::new(stage.join(COPIER.name)).arg("--help"))?;
    let mut smoke = Command::new(stage.join("fencepost"));
    smoke.args(["run", "smoke", "--seeds", "2"]).current_dir(stage.join("completions"));
    let text = output_of(&mut smoke)?;
    let wrong = || io::Error::other(format!("the release does not do what it should:\n{text}"));
    text.contains("as expected").then_some(()).ok_or_else(wrong)
}
