//! Installs tools under `target/tools`, without root.

use crate::process;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

fn folder(source: &str) -> PathBuf {
    process::target(&process::root()).join("tools").join(source)
}

/// The search path with the private tools. Those from conda-forge come first, because they replace incomplete ones.
pub fn search_path() -> Option<std::ffi::OsString> {
    let own = env::var_os("PATH")?;
    let folders = [folder("conda/bin")].into_iter().chain(env::split_paths(&own));
    env::join_paths(folders.chain([folder("debian/bin"), folder("apart/bin")])).ok()
}

/// Does nothing on a system without apt.
pub fn unpack_debian(packages: &str) -> io::Result<()> {
    if packages.is_empty() || !process::succeeds("apt-get", &["--version"]) {
        return Ok(());
    }
    let folder = folder("debian");
    println!("unpacking {packages} in {}", folder.display());
    fs::create_dir_all(&folder)?;
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", include_str!("unpack.sh"), "sh"]).args(packages.split(' ')).current_dir(folder);
    process::run(shell)
}

/// Does nothing on a system without micromamba.
pub fn install_conda(packages: &str) -> io::Result<()> {
    if packages.is_empty() || !has_micromamba() {
        return Ok(());
    }
    install_conda_in(&folder("conda"), packages)
}

/// Gives each package a folder of its own, so that it hides no other version. Does nothing without micromamba.
pub fn install_conda_apart(packages: &str) -> io::Result<()> {
    for package in packages.split_whitespace().filter(|_| has_micromamba()) {
        let (program, version) = package.split_once('=').expect("the package names its version");
        let (major, _) = version.split_once('.').expect("the version has two parts");
        let (name, commands) = (format!("{program}-{major}"), folder("apart/bin"));
        install_conda_in(&folder("apart").join(&name), package)?;
        fs::create_dir_all(&commands)?;
        symlink(format!("../{name}/bin/{program}"), commands.join(&name))?;
    }
    Ok(())
}

fn has_micromamba() -> bool {
    process::succeeds("micromamba", &["--version"])
}

fn install_conda_in(prefix: &Path, packages: &str) -> io::Result<()> {
    println!("installing {packages} in {}", prefix.display());
    let mut command = Command::new("micromamba");
    command.arg(if prefix.join("conda-meta").is_dir() { "install" } else { "create" });
    command
        .args(["--yes", "--quiet", "--override-channels", "--channel", "conda-forge", "--prefix"])
        .arg(prefix);
    command.env("MAMBA_ROOT_PREFIX", folder("conda-cache"));
    command.args(packages.split(' '));
    process::run(command)
}
