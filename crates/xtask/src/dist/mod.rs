//! `cargo xtask dist` builds a release for Linux. Each kind of processor gets an archive, a Python wheel and an
//! npm package, which all hold the same program. The recipe of a container image lies beside them.
//!
//! The same source and toolchain give the same packages, byte for byte. Names are sorted, and they
//! contain no time, user or folder of this machine.

mod archive;
mod build;
mod licences;
mod packages;
mod smoke;

use std::env::consts::{ARCH, OS};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::process::{self, output_of};
use build::{COPIER, MAIN};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The oldest glibc with which the programs run.
const GLIBC: &str = "2.28";
const SHELLS: &[&str] = &["bash", "elvish", "fish", "powershell", "zsh"];
/// The source that `fencepost new` copies into projects and workflows, and the list of its Git pathspecs.
const SOURCE: &str = "fencepost-source.tar.gz";
const SOURCE_FILES: &str = "crates/fencepost/src/command/new/source_files.txt";
const OTHERS_LICENCES: &str = "LICENCES-OF-OTHERS.txt";

/// A kind of processor, by its name in Rust and Python, and by its name in Node.
#[derive(Clone, Copy)]
struct Machine {
    name: &'static str,
    node_name: &'static str,
}

const MACHINES: [Machine; 2] =
    [Machine { name: "x86_64", node_name: "x64" }, Machine { name: "aarch64", node_name: "arm64" }];

impl Machine {
    fn target(&self) -> String {
        format!("{}-unknown-linux-gnu", self.name)
    }
}

/// The folders of a release.
struct Release {
    root: PathBuf,
    /// The folder for builds, tools and unpacked packages.
    folder: PathBuf,
}

impl Release {
    fn tool(&self, name: &str) -> PathBuf {
        self.folder.join("tools/bin").join(name)
    }

    /// A file or folder that is the same for all machines.
    fn common(&self, name: &str) -> PathBuf {
        self.folder.join("stage/common").join(name)
    }

    /// A finished file, before it is moved to `packages`.
    fn packed(&self, name: &str) -> PathBuf {
        self.folder.join("stage/packed").join(name)
    }
}

pub fn run(root: &Path, profile: &str, is_native: bool) -> io::Result<()> {
    let release = Release { root: root.to_owned(), folder: process::target(root).join("dist") };
    // This machine comes first, because its program writes the man pages.
    let (mut machines, others): (Vec<_>, Vec<_>) = MACHINES.into_iter().partition(|it| it.name == ARCH);
    if OS != "linux" || machines.is_empty() {
        return Err(io::Error::other("a release is built on Linux, on x86-64 or aarch64"));
    }
    machines.extend(others.into_iter().filter(|_| !is_native));
    build::prepare(&release, &machines)?;
    remove(&release.folder.join("stage"))?;
    fs::create_dir_all(release.packed(""))?;
    for machine in machines {
        let binary = build::build(&release, &MAIN, machine, profile)?;
        // `fencepost-copy` has a workspace of its own, with only cargo's standard profiles.
        let copier =
            build::build(&release, &COPIER, machine, if profile == "dev" { profile } else { "release" })?;
        if machine.name == ARCH {
            write_common(&release, &binary)?;
        }
        let archive = packages::archive(&release, machine, &binary, &copier)?;
        let (wheel, npm) =
            (packages::wheel(&release, machine, &binary)?, packages::npm(&release, machine, &binary)?);
        if machine.name == ARCH {
            smoke::test(&archive, &wheel, &npm)?;
        }
    }
    fs::write(release.packed("Dockerfile"), packages::filled(&release, "container/Dockerfile")?)?;
    let finished = release.folder.join("packages");
    remove(&finished)?;
    fs::rename(release.packed(""), &finished)?;
    for entry in walkdir::WalkDir::new(finished).min_depth(1).sort_by_file_name() {
        println!("Wrote  {}", entry?.path().display());
    }
    Ok(())
}

fn remove(folder: &Path) -> io::Result<()> {
    if folder.exists() { fs::remove_dir_all(folder) } else { Ok(()) }
}

/// Writes the man pages, the completions, the licences and the source.
fn write_common(release: &Release, binary: &Path) -> io::Result<()> {
    fs::create_dir_all(release.common("completions"))?;
    output_of(Command::new(binary).arg("man").arg("--out").arg(release.common("man/man1")))?;
    for shell in SHELLS {
        let script = output_of(Command::new(binary).args(["completions", shell]))?;
        fs::write(release.common(&format!("completions/fencepost.{shell}")), script + "\n")?;
    }
    for document in ["LICENSE-APACHE", "LICENSE-MIT", "README.md"] {
        fs::copy(release.root.join(document), release.common(document))?;
    }
    let programs = [&MAIN, &COPIER].map(|one| (release.root.join(one.manifest), one.name));
    fs::write(release.common(OTHERS_LICENCES), licences::collect_licences(&programs)?)?;

    let files = fs::read_to_string(release.root.join(SOURCE_FILES))?;
    let git = |args: &[&str]| {
        output_of(Command::new("git").current_dir(&release.root).args(args).args(files.lines()))
    };
    if !git(&["status", "--porcelain", "--"])?.is_empty() {
        println!("warning: {SOURCE} has the last commit, without the changes that are not committed");
    }
    git(&["archive", "--output", &release.common(SOURCE).to_string_lossy(), "HEAD", "--"]).map(drop)
}
