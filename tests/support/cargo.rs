//! Runs cargo or the compiler in a user's lock project.

use super::{CommandOutput, ROOT};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A cargo command without the flags that enable madsim. Spaces separate the `args`.
///
/// All projects share one target folder, so fencepost is compiled once; their packages need different names.
/// They get the levels of the checkout's profile `quick` as their `release`, because cargo's own optimises every crate and
/// takes several times as long to compile. Their `dev` profile, which only checks use, optimises nothing.
pub fn cargo_without_madsim(project: &Path, args: &str) -> Command {
    let manifest: toml::Table = fs::read_to_string(format!("{ROOT}/Cargo.toml")).unwrap().parse().unwrap();
    let mut profile = manifest["profile"]["release"].as_table().unwrap().clone();
    profile.insert("package".to_owned(), manifest["profile"]["quick"]["package"].clone());
    let dev: toml::Table = "opt-level = 0\ndebug = false".parse().unwrap();
    let profiles =
        toml::Table::from_iter([("release".to_owned(), profile.into()), ("dev".to_owned(), dev.into())]);
    let config = toml::Table::from_iter([("profile".to_owned(), profiles.into())]);
    fs::create_dir_all(project.join(".cargo")).unwrap();
    fs::write(project.join(".cargo/config.toml"), config.to_string()).unwrap();

    let target = std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| "target".into(), PathBuf::from);
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    for flags in ["RUSTFLAGS", "RUSTDOCFLAGS", "CARGO_ENCODED_RUSTFLAGS", "CARGO_BUILD_RUSTFLAGS"] {
        command.env_remove(flags);
    }
    command.env_remove("CARGO_MANIFEST_DIR").env("NO_COLOR", "1");
    command.env("CARGO_TARGET_DIR", Path::new(ROOT).join(target).join("bare"));
    command.args(args.split(' ')).current_dir(project);
    command
}

/// Type-checks a lock project against the library that the tests were built with, which saves a second build of
/// fencepost. Returns the compiler's errors; `None` if there are none.
pub fn type_errors(project: &Path) -> Option<String> {
    let built = built_folders();
    let is_library = |path: &PathBuf| {
        let name = path.file_name().unwrap().to_string_lossy();
        name.starts_with("libfencepost-") && name.ends_with(".rlib")
    };
    let libraries = built.iter().flat_map(|folder| entries(folder)).filter(is_library);
    let library = libraries.max_by_key(|path| path.metadata().unwrap().modified().unwrap()).unwrap();
    let manifest: toml::Table = fs::read_to_string(project.join("Cargo.toml")).unwrap().parse().unwrap();
    let name = manifest["package"]["name"].as_str().unwrap().replace('-', "_");
    let own = format!("--extern {name}=lib{name}.rmeta");
    [
        format!("src/lib.rs --crate-type lib --crate-name {name}"),
        format!("src/main.rs {own}"),
        format!("tests/safe.rs --test {own}"),
    ]
    .iter()
    .find_map(|target| {
        let mut rustc = Command::new("rustc");
        rustc.current_dir(project).args(["--edition", "2024", "--emit", "metadata"]).args(target.split(' '));
        rustc.arg(format!("--extern=fencepost={}", library.with_extension("rmeta").display()));
        rustc.args(built.iter().map(|folder| format!("-Ldependency={}", folder.display())));
        Some(CommandOutput::of(&mut rustc)).filter(|output| output.code != 0).map(|output| output.stderr)
    })
}

/// The folder of each crate in the build of the tests. Cargo names them `build/PACKAGE/HASH/out`.
fn built_folders() -> Vec<PathBuf> {
    let test = std::env::current_exe().unwrap();
    let packages = entries(test.ancestors().nth(4).unwrap());
    let builds = packages.iter().flat_map(|package| entries(package));
    builds.map(|build| build.join("out")).filter(|out| out.is_dir()).collect()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}
