//! `cargo xtask bench --only start` measures how much longer an example service takes to start under the tracer.

use std::path::Path;
use std::process::Command;
use std::{env, io};

use crate::aim::Aim;
use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime};
use crate::programs::services::{self, Service};

const RATIO: Aim = Aim::AtMost(2.2);
/// The example of `fencepost-machine` that measures one command.
const EXAMPLE: &str = "start_time";

/// The language, the service and its command. No server runs, so Spring must not connect to Redis at its start.
const CASES: [(&str, &str, &str); 4] = [
    ("Node", "express", "node server.js"),
    ("Python", "fastapi", "uvicorn app:app"),
    ("Go", "go", "warehouse serve"),
    ("Java", "spring", "java -jar target/bank.jar --spring.main.lazy-initialization=true"),
];

pub fn run(root: &Path) -> TaskOutcome {
    let installed = CASES.iter().map(|(_, name, _)| services::install(root, name));
    let services = match installed.collect::<io::Result<Vec<_>>>() {
        Ok(services) => services,
        Err(error) => return TaskOutcome::NotRun(error.to_string()),
    };
    let build = ["build", "--release", "-p", "fencepost-machine", "--example", EXAMPLE];
    if let Err(error) = process::run(process::cargo(root, BuildRuntime::Madsim, &build)) {
        return TaskOutcome::Failed(error.to_string());
    }
    println!("\nlanguage service      native     traced  ratio of processor time  ratio");
    for ((language, name, command), service) in CASES.iter().zip(&services) {
        let [native, traced, native_use, traced_use] = match measure(root, service, command) {
            Ok(times) => times,
            Err(error) => return TaskOutcome::Failed(format!("{name}: {error}")),
        };
        let (ratio, use_ratio) = (traced / native, traced_use / native_use);
        let aim = RATIO.beside(ratio);
        println!(
            "{language:<8} {name:<8} {native:>7.1} ms {traced:>7.1} ms {use_ratio:>24.2} {ratio:>6.2} {aim}"
        );
    }
    TaskOutcome::Passed
}

/// The milliseconds of a native start and of a traced one, in real time and then in processor time.
fn measure(root: &Path, service: &Service, command: &str) -> io::Result<[f64; 4]> {
    let path = service.path.iter().cloned().chain(env::var("PATH")).collect::<Vec<_>>().join(":");
    let mut example = Command::new(process::target(root).join("release/examples").join(EXAMPLE));
    example.args(command.split(' ')).current_dir(&service.folder).env("PATH", path);
    let output = process::output_of(&mut example)?;
    let times: Vec<f64> = output.split(' ').filter_map(|time| time.parse().ok()).collect();
    times.try_into().map_err(|_| io::Error::other(format!("{EXAMPLE} printed `{output}`")))
}
