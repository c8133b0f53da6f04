//! `cargo xtask bench --only searches` counts the faults that a search of a real system tries in a minute on one thread.
//!
//! The baseline starts the servers from empty folders for each fault. It is `explore` of the program that
//! `FENCEPOST_BASELINE` names, such as a build of e31ba632, or else of the program under test.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

use toml::{Table, Value};

use crate::aim::Aim;
use crate::cost::{excess_memory, time_and_memory};
use crate::process::release_program;
use crate::programs::systems;

/// Each system, with its aim for the ratio of `verify` to the baseline.
const SYSTEMS: [(&str, f64); 3] = [("postgres", 3.0), ("redis-cluster", 3.0), ("etcd", 1.0)];
const MAX_MEGABYTES: u64 = 1_000;
const RUNS: u64 = 8;

/// One fault in each run. Its lease is that of the suite `four-locks`.
const SCENARIO: &str = "format = 2\ntitle = 'Benchmark'\nlength = '2s'\nlocks = ['real-it']\nsettings.ttl = '2s'\n\
                        clients.count = 3\nworkload.hold = { min = '50ms', max = '300ms' }\n\
                        [[fault]]\nat = { min = '0s', max = '1s' }\ndelay = { who = 'leader', by = '50ms', hold = '1s' }\n";

/// Returns the systems that take too much memory.
pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    if let Some(problem) = systems::install(root).pop() {
        return Err(io::Error::other(problem));
    }
    let program = release_program(root)?;
    let baseline = env::var_os("FENCEPOST_BASELINE").map_or(Ok(program.clone()), fs::canonicalize)?;
    let mut misses = Vec::new();
    println!("faults a minute  baseline  explore  verify    MB  ratio");
    for (name, least) in SYSTEMS {
        let file: Table = fs::read_to_string(root.join(format!("real/systems/{name}.toml")))?
            .parse()
            .map_err(io::Error::other)?;
        let (old, new) = (Project::new(root, &in_format_1(file.clone()))?, Project::new(root, &file)?);
        let (before, after, (verify, megabytes)) =
            (old.explore(&baseline)?, new.explore(&program)?, new.verify(&program)?);
        let ratio = verify / before;
        let aim = Aim::AtLeast(least).beside(ratio);
        println!("{name:<16} {before:>8.0} {after:>8.0} {verify:>7.0} {megabytes:>5} {ratio:>6.1} {aim}");
        misses.extend(excess_memory(name, megabytes, MAX_MEGABYTES));
    }
    Ok(misses)
}

/// Leaves out the keys of format 2. Each `prepare` becomes part of the server's first start.
fn in_format_1(mut file: Table) -> Table {
    let inline = |group: &mut Table| {
        if let (Some(Value::String(prepare)), Some(Value::String(server))) =
            (group.remove("prepare"), group.get_mut("server"))
        {
            *server = format!(
                "test -e {{folder}}/.prepared || ({prepare}\n) && touch {{folder}}/.prepared\n{server}"
            );
        }
    };
    inline(&mut file);
    let others = file.get_mut("others").and_then(Value::as_table_mut).into_iter().flatten();
    others.filter_map(|(_, group)| group.as_table_mut()).for_each(inline);
    file.retain(|key, _| !["format", "needs", "promises", "tolerates"].contains(&key));
    file
}

/// A folder with the scenario, and with the system `real-it` beside links to the clients.
struct Project(tempfile::TempDir);

impl Project {
    fn new(root: &Path, system: &Table) -> io::Result<Project> {
        let project = Project(tempfile::tempdir()?);
        fs::create_dir(project.path("systems"))?;
        #[cfg(unix)]
        for entry in fs::read_dir(root.join("real/systems"))?.flatten().filter(|it| it.path().is_dir()) {
            std::os::unix::fs::symlink(entry.path(), project.path("systems").join(entry.file_name()))?;
        }
        fs::write(project.path("systems/it.toml"), system.to_string())?;
        fs::write(project.path("case.toml"), SCENARIO)?;
        Ok(project)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn time(&self, program: &Path, args: &str) -> io::Result<(f64, u64)> {
        time_and_memory(
            Command::new(program).args(args.split(' ')).args(["--jobs", "1"]).current_dir(&self.0),
        )
    }

    fn explore(&self, program: &Path) -> io::Result<f64> {
        let (seconds, _) = self.time(program, &format!("explore case.toml --as-written --runs {RUNS}"))?;
        Ok(RUNS as f64 * 60.0 / seconds)
    }

    /// The faults that struck in a minute, and the most megabytes. A part is not unclear for missing situations.
    fn verify(&self, program: &Path) -> io::Result<(f64, u64)> {
        let (seconds, megabytes) =
            self.time(program, "verify case.toml --for 1m --partition 1/2 --out out")?;
        let stored: serde_json::Value = serde_json::from_slice(&fs::read(self.path("out/verify.json"))?)?;
        let strikes = stored["answers"][0]["coverage"]["strikes"].as_f64();
        Ok((
            strikes.ok_or_else(|| io::Error::other("verify.json counts no faults"))? * 60.0 / seconds,
            megabytes,
        ))
    }
}
