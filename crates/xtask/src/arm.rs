//! `cargo xtask arm` runs the tracer's tests and the first example on aarch64 Linux, in an emulator.
//!
//! The emulated machine has no disk and no network device. Its kernel and programs are Debian's.

use crate::outcome::TaskOutcome;
use crate::process::{BuildRuntime, cargo, output_of, run as run_command, stream, succeeds, target};
use cargo_metadata::Message;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const TARGET: &str = "aarch64-unknown-linux-gnu";
const COMPILER: &str = "aarch64-linux-gnu-gcc";
/// The Debian packages that the tests need.
const PACKAGES: [&str; 5] = ["bash", "busybox", "coreutils", "dash", "python3"];
/// The lines by which the emulated machine reports.
const TESTS_PASSED: &str = "== tests passed";
const EXAMPLE_BEGINS: &str = "== example begins";
const EXAMPLE_ENDS: &str = "== example ends";

#[derive(clap::Args)]
pub struct Options {
    /// Run only the tracer's tests whose names contain this text, and not the example
    #[arg(long)]
    tests: Option<String>,
    /// The fencepost program for this machine, to compare with [default: a build of this checkout]
    #[arg(long)]
    binary: Option<PathBuf>,
}

pub fn run(root: &Path, options: &Options) -> TaskOutcome {
    let tools = ["qemu-system-aarch64", COMPILER, "cpio", "apt-get"];
    let libraries = output_of(Command::new("rustc").args(["--print", "target-libdir", "--target", TARGET]));
    let why = if let Some(missing) = tools.iter().find(|tool| !succeeds(tool, &["--version"])) {
        format!(
            "`{missing}` is not in PATH: on Debian, install qemu-system-arm, gcc-aarch64-linux-gnu and cpio"
        )
    } else if !libraries.is_ok_and(|folder| Path::new(&folder).exists()) {
        format!("Rust's standard library for aarch64 is missing: run `rustup target add {TARGET}`")
    } else {
        return test(root, options).into();
    };
    eprintln!("{why}");
    TaskOutcome::NotRun(why)
}

fn test(root: &Path, options: &Options) -> io::Result<()> {
    let folder = target(root).join("arm");
    let system = folder.join("system");
    if !folder.join("kernel").exists() {
        install_system(&folder)?;
    }
    let mut script = "#!/bin/bash\nexport PATH=/usr/bin:/bin HOME=/tmp\nbusybox mkdir -p /proc /dev /tmp\n\
        busybox mount -t proc proc /proc\nbusybox mount -t devtmpfs dev /dev\nbusybox ip link set lo up\n\
        busybox hostname arm\necho 127.0.0.1 localhost > /etc/hosts\ncd /tmp\nuname -srm\n"
        .to_owned();
    let filter = options.tests.as_deref().unwrap_or_default();
    let tests =
        cross_build(root, &folder, &["test", "--no-run", "--lib", "--tests", "-p", "fencepost-machine"])?;
    for (number, test) in tests.iter().enumerate() {
        fs::copy(test, system.join(format!("test-{number}")))?;
        script += &format!("/test-{number} --include-ignored '{filter}' || failed=1\n");
    }
    script += &format!("[ $failed ] || echo '{TESTS_PASSED}'\n");
    if options.tests.is_none() {
        for binary in cross_build(root, &folder, &["build", "-p", "fencepost", "--bin", "fencepost"])? {
            fs::copy(binary, system.join("bin/fencepost"))?;
        }
        script += &format!("fencepost try > out 2> errors\necho '{EXAMPLE_BEGINS}'; cat out\n");
        script += &format!("echo '{EXAMPLE_ENDS}'; cat errors\n");
    }
    fs::write(system.join("init"), script + "busybox poweroff -f\n")?;
    let console = boot(&folder)?;
    if !console.contains(TESTS_PASSED) {
        return Err(io::Error::other("the tracer's tests have not passed on aarch64"));
    }
    if options.tests.is_none() { compare_example(root, options, &console) } else { Ok(()) }
}

/// Downloads and unpacks Debian's packages for arm64. The package lists of this machine stay as they are.
fn install_system(folder: &Path) -> io::Result<()> {
    println!("Downloading Debian's kernel and programs for arm64");
    fs::create_dir_all(folder)?;
    let downloads = tempfile::tempdir()?;
    let state = downloads.path();
    ["lists/partial", "archives/partial"].iter().try_for_each(|it| fs::create_dir_all(state.join(it)))?;
    fs::write(state.join("status"), "")?;
    let apt = |program: &str, args: &[&str]| {
        let mut command = Command::new(program);
        let folders = [("State::lists", "lists"), ("State::status", "status"), ("Cache", "")];
        command.args(folders.map(|(option, name)| format!("-oDir::{option}={}", state.join(name).display())));
        command.args(["-oAPT::Architecture=arm64", "-oAPT::Architectures=arm64", "-oDebug::NoLocking=1"]);
        output_of(command.args(args).current_dir(state))
    };
    apt("apt-get", &["update"])?;
    apt(
        "apt-get",
        &[&["install", "--yes", "--download-only", "--no-install-recommends"], &PACKAGES[..]].concat(),
    )?;
    let depends = apt("apt-cache", &["depends", "linux-image-cloud-arm64"])?;
    let kernel = depends.split_whitespace().skip(1).find(|word| word.starts_with("linux-image-"));
    apt("apt-get", &["download", kernel.ok_or_else(|| io::Error::other("Debian has no kernel for arm64"))?])?;
    let unpack = r#"set -e
        for package in archives/*.deb; do dpkg-deb --extract "$package" "$0/system"; done
        rm -r "$0/system/usr/share"
        dpkg-deb --extract linux-image-*.deb kernel
        cp kernel/boot/vmlinuz-* "$0/kernel""#;
    output_of(Command::new("sh").args(["-c", unpack]).arg(folder).current_dir(state)).map(drop)
}

/// Runs a cargo command for aarch64 without optimisation, and returns the programs that it has built.
fn cross_build(root: &Path, folder: &Path, args: &[&str]) -> io::Result<Vec<PathBuf>> {
    let mut command = cargo(root, BuildRuntime::Madsim, args);
    command.args(["--target", TARGET, "--message-format=json-render-diagnostics"]);
    // The profile `dev` optimises some crates, which would double the time of the build.
    command.env("RUSTFLAGS", format!("{} -Copt-level=0 -Cstrip=symbols", BuildRuntime::Madsim.flags()));
    command.env("CARGO_TARGET_DIR", folder.join("build"));
    command.env("CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER", COMPILER);
    let output = command.env("CC_aarch64_unknown_linux_gnu", COMPILER).stderr(Stdio::inherit()).output()?;
    if !output.status.success() {
        return Err(io::Error::other("the build for aarch64 has failed"));
    }
    let programs = Message::parse_stream(&output.stdout[..]).filter_map(|message| match message {
        Ok(Message::CompilerArtifact(artifact)) => artifact.executable.map(Into::into),
        _ => None,
    });
    Ok(programs.collect())
}

/// Runs the emulated machine until it turns itself off, and returns what it has printed.
fn boot(folder: &Path) -> io::Result<String> {
    let mut pack = Command::new("sh");
    pack.args(["-c", "chmod +x init && find . | cpio --quiet -o -H newc -R 0:0 > ../initramfs"]);
    pack.current_dir(folder.join("system"));
    run_command(pack)?;
    let mut qemu = Command::new("timeout");
    qemu.args("3600 qemu-system-aarch64 -machine virt -cpu cortex-a72 -m 2G -nic none -nographic".split(' '));
    // The machine's clock counts instructions, so time limits inside it do not depend on the emulator's speed.
    qemu.args(["-icount", "shift=0,sleep=off"]);
    qemu.args("-no-reboot -kernel kernel -initrd initramfs -append".split(' '));
    qemu.arg("console=ttyAMA0 quiet panic=-1").current_dir(folder);
    let mut console = String::new();
    stream(qemu, |line| console.extend([line, "\n"]))?;
    Ok(console)
}

fn compare_example(root: &Path, options: &Options, console: &str) -> io::Result<()> {
    let mut native = match &options.binary {
        Some(binary) => Command::new(binary),
        None => cargo(root, BuildRuntime::Madsim, &["run", "--quiet", "-p", "fencepost", "--"]),
    };
    let native = String::from_utf8_lossy(&native.arg("try").output()?.stdout).into_owned();
    let emulated = console.split_once(EXAMPLE_BEGINS).and_then(|(_, rest)| rest.split_once(EXAMPLE_ENDS));
    let expected = story(&native);
    if expected.is_empty() || expected != story(emulated.unwrap_or_default().0) {
        return Err(io::Error::other(format!("the example tells another story on this machine:\n{native}")));
    }
    println!("The tests pass on aarch64, and the example tells the same story in {} lines", expected.len());
    Ok(())
}

/// The verdict and the events. What follows them depends on how many runs fit into the example's time limit.
fn story(output: &str) -> Vec<&str> {
    let lines = output.lines().map(str::trim_end).skip_while(|line| !line.starts_with("BROKEN"));
    lines.take_while(|line| !line.starts_with("Why")).filter(|line| !line.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_story_leaves_out_the_number_of_runs() {
        let output =
            "Two copies\n\nBROKEN  lost\r\n\n    0.001s  w1  reads\n\nWhy     It ended.\nCure    12 pauses\n";
        assert_eq!(super::story(output), ["BROKEN  lost", "    0.001s  w1  reads"]);
    }
}
