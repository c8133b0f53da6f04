//! The crate builds from its packages alone, without the simulator and its planted bugs.

use crate::servers::Redis;
use std::fs;
use std::path::Path;
use std::process::Command;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

const MANIFEST: &str = r#"
[package]
name = "shop"
edition = "2024"

[workspace]

[dependencies]
fencepost-tokio = { git = "file://{source}" }
fencepost-catalogue = { git = "file://{source}", default-features = false }
tokio = { version = "1", features = ["rt"] }

[profile.dev]
debug = false
"#;

/// A program that names every planted bug. It needs the catalogue only for that.
const PROGRAM: &str = r#"
use fencepost_tokio::{LockSetup, redis::*};
use std::time::Duration;

fn main() {
    let url = &*std::env::args().nth(1).unwrap();
    let (ttl, command_timeout) = [600, 60].map(fencepost_tokio::model::Span::from_secs).into();
    let settings = RedisSettings { fencing: true, ttl, command_timeout, ..Default::default() };
    let names = Vec::from_iter(RedisDefect::SPECS.iter().map(|it| it.name.to_owned()));
    let planted = settings.clone().with(fencepost_catalogue::EnabledDefects::named(RedisDefect::SPECS, &names));
    println!("{}", LockSetup::redis(url, planted.clone()).unwrap_err());
    let unchecked = LockSetup::custom_redis(url, settings.clone(), |env, port, _| RedisLock::new(env, port, planted));
    tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
        for setup in [LockSetup::redis(url, settings), unchecked] {
            let locks = setup.unwrap().spawn().unwrap();
            let guard = locks.acquire("orders", Duration::from_secs(60)).await.unwrap();
            println!("{:?} {:?}", guard.token(), guard.extend().await);
            drop(guard);
            assert!(locks.wait_for_releases(Duration::from_secs(60)).await);
        }
    });
}
"#;

/// Spaces separate the words of `line`.
fn command(folder: impl AsRef<Path>, line: &str) -> Command {
    let mut words = line.split(' ');
    let mut command = Command::new(words.next().unwrap());
    command.args(words).current_dir(folder);
    command
}

fn succeed(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "needs shell"]
fn a_production_build_has_no_simulator_and_its_build_script_reads_no_file() {
    let tree = "cargo tree --package fencepost-tokio --edges no-dev --prefix none --format {lib}:{f}";
    let tree = succeed(&mut command(ROOT, tree));
    assert!(
        tree.lines().any(|line| line == "fencepost_catalogue:") && !tree.contains("fencepost_sim"),
        "{tree}"
    );

    let folder = tempfile::tempdir().unwrap();
    succeed(command(ROOT, "rustc --edition 2024 sims/build.rs --out-dir").arg(folder.path()));
    succeed(Command::new(folder.path().join("build")).current_dir(&folder));
}

#[tokio::test]
#[ignore = "needs --long, shell, git, redis-server"]
async fn a_vendored_project_builds_offline_and_has_no_planted_bug() {
    let [source, project, empty_home] = [(); 3].map(|()| tempfile::tempdir().unwrap());
    // Commit the working tree to a new repository, so that uncommitted changes are tested too.
    let commit = "git -c user.name=test -c user.email=test@example.com commit --no-gpg-sign -qm test";
    for line in ["git init", "git add --all", commit] {
        let mut git = command(ROOT, line);
        git.env("GIT_DIR", source.path().join(".git")).env("GIT_WORK_TREE", ROOT);
        succeed(git.env_remove("GIT_INDEX_FILE"));
    }
    let write = |name: &str, text: &str| {
        let file = project.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    };
    write("Cargo.toml", &MANIFEST.replace("{source}", source.path().to_str().unwrap()));
    write("Cargo.lock", &fs::read_to_string(format!("{ROOT}/Cargo.lock")).unwrap());
    write("src/main.rs", PROGRAM);
    write(".cargo/config.toml", &succeed(&mut command(&project, "cargo vendor --respect-source-config")));
    drop(source);
    let mut build = command(&project, "cargo build --frozen --target-dir target");
    succeed(build.env("CARGO_HOME", empty_home.path()).env_remove("RUSTFLAGS"));

    let (server, program) = (Redis::start().await, project.path().join("target/debug/shop"));
    let output = succeed(Command::new(&program).arg(server.url()));
    assert!(output.ends_with("only in the simulator\nSome(1) Ok(true)\nSome(2) Ok(true)\n"), "{output}");
    assert_eq!(server.ask::<Vec<String>>("KEYS *").await, ["fence:orders"]);

    // An unoptimised program has a symbol for each function, with the name of its module.
    let symbols = String::from_utf8_lossy(&fs::read(program).unwrap()).into_owned();
    assert!(symbols.contains("5redis8watchdog"));
    for planted in ["5redis12replacements", "send_split", "send_with_defects"] {
        assert!(!symbols.contains(planted), "{planted}");
    }
}
