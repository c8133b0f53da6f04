//! `cargo xtask bench --only try` measures `fencepost try` on the FastAPI example service.
//!
//! It compares warm runs with cold ones, and the time to find a race with that of frontrun, a concurrency
//! tester for Python. The ratio of warm to cold has an aim, and the memory has a limit.

use std::io::{self, BufRead, BufReader};
use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

use tempfile::TempDir;

use crate::aim::Aim;
use crate::cost::{MAX_MEGABYTES, excess_memory};
use crate::outcome::TaskOutcome;
use crate::process::{self, output_of};
use crate::programs::services::{self, Service};
use crate::tools::Tools;

const RATIO: Aim = Aim::AtLeast(20.0);
const FRONTRUN: &str = "frontrun==0.7.0";
/// The parser that frontrun needs to see conflicts between SQL statements.
const SQLGLOT: &str = "sqlglot==30.41.0";

pub fn run(root: &Path) -> TaskOutcome {
    if let Some(problem) = Tools::find_or_install(["postgres"].iter()).problem(&["postgres"]) {
        return TaskOutcome::NotRun(problem);
    }
    let installed = services::install(root, "fastapi")
        .and_then(|service| Ok((install_frontrun(root, &service)?, service)));
    let (frontrun, service) = match installed {
        Ok(installed) => installed,
        Err(error) => return TaskOutcome::NotRun(error.to_string()),
    };
    match process::release_program(root).and_then(|binary| measure(&binary, &service, frontrun)) {
        Ok(figures) => {
            print!("\n{}", figures.table());
            figures.judge()
        }
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}

/// Installs frontrun, and returns the command that searches with it. It uses the service's own libraries.
fn install_frontrun(root: &Path, service: &Service) -> io::Result<Command> {
    let venv = process::target(root).join("frontrun");
    let python = Path::new(&service.folder).join(".venv/bin/python");
    if !venv.join("bin/frontrun").exists() {
        println!("installing {FRONTRUN}");
        output_of(Command::new(&python).args(["-m", "venv", "--clear"]).arg(&venv))?;
    }
    output_of(Command::new(venv.join("bin/pip")).args(["install", FRONTRUN, SQLGLOT]))?;
    let libraries = "import sysconfig; print(sysconfig.get_path('purelib'))";
    let mut command = Command::new(venv.join("bin/frontrun"));
    command.arg(venv.join("bin/python")).arg("race_with_frontrun.py").current_dir(&service.folder);
    command.env("PYTHONPATH", output_of(Command::new(python).args(["-c", libraries]))?);
    Ok(command)
}

fn measure(binary: &Path, service: &Service, mut frontrun: Command) -> io::Result<Figures> {
    let path = format!("{}:{}", service.path.join(":"), env::var("PATH").unwrap_or_default());
    let search = |case: &str, options: &[&str], expected_code| {
        println!("fencepost: {}", [&[case], options].concat().join(" "));
        let mut command = Command::new(binary);
        command.current_dir(&service.folder).env("PATH", &path).env_remove("DATABASE_URL");
        command.args(["try", "--for", "2m", "--before", "python prepare.py"]).args(options);
        command.args(["--request", &format!("POST /items/1/{case}"), "--", "uvicorn", "app:app"]);
        let run = observe(|| Ok((command, ())))?;
        if run.code == Some(expected_code) { Ok(run) } else { Err(run.error("an unexpected exit code")) }
    };
    // This service has no clock faults, so only orders run. One job makes the ratio independent of the
    // number of processors.
    let orders = ["--verbose", "--faults", "clock", "--jobs", "1"];
    let warm = search("for-update", &orders, 0)?;
    let warm_speed = warm.speed()?;
    let cold = search("for-update", &[&orders[..], &["--cold"]].concat(), 0)?;
    let race = search("no-lock", &[], 1)?;

    println!("frontrun: no-lock");
    let frontrun = observe(|| {
        let (server, url) = Postgres::start()?;
        frontrun.env("DATABASE_URL", url);
        Ok((frontrun, server))
    })?;
    if frontrun.broken_after.is_none() {
        print!("{}", frontrun.output);
    }
    let peak = warm.peak_kibibytes.max(cold.peak_kibibytes).max(race.peak_kibibytes);
    Ok(Figures {
        warm: warm_speed,
        cold: cold.speed()?,
        megabytes: (peak.ok_or_else(|| io::Error::other("/proc shows no peak memory"))? * 1024)
            .div_ceil(1_000_000),
        fencepost: race.broken_after.ok_or_else(|| race.error("no BROKEN line"))?,
        frontrun: frontrun.broken_after.ok_or(if frontrun.code == Some(0) { "not found" } else { "crashed" }),
    })
}

/// The output and the measurements of a finished command.
pub struct Observation {
    pub code: Option<i32>,
    output: String,
    /// The seconds until the first line that starts with `BROKEN`; `None` if there was none.
    broken_after: Option<f64>,
    pub peak_kibibytes: Option<u64>,
}

impl Observation {
    pub fn speed(&self) -> io::Result<Speed> {
        let speed = self.output.lines().rev().find_map(Speed::parse);
        speed.ok_or_else(|| self.error("no line `N runs in S s after the start`"))
    }

    pub fn error(&self, problem: &str) -> io::Error {
        io::Error::other(format!("fencepost gave {problem}:\n{}", self.output))
    }
}

/// Runs the command that `prepare` returns, and keeps its server until the end. The time includes `prepare`.
#[expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark measures real time")]
pub fn observe<Server>(prepare: impl FnOnce() -> io::Result<(Command, Server)>) -> io::Result<Observation> {
    let start = std::time::Instant::now();
    let (mut command, _server) = prepare()?;
    let (reader, writer) = io::pipe()?;
    let mut child = command.stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer).spawn()?;
    // Close the command's copies of the pipe's write end, or reading would never reach end of file.
    drop(command);
    thread::scope(|scope| {
        let sampler = scope.spawn(move || {
            let mut peak = None;
            loop {
                peak = peak.max(peak_kibibytes(&child.id().to_string()));
                if let Some(status) = child.try_wait()? {
                    return io::Result::Ok((status.code(), peak));
                }
                thread::sleep(Duration::from_millis(50));
            }
        });
        let (mut output, mut broken_after) = (String::new(), None);
        for line in BufReader::new(reader).split(b'\n') {
            let line = line?;
            if line.starts_with(b"BROKEN") {
                broken_after.get_or_insert(start.elapsed().as_secs_f64());
            }
            output += &(String::from_utf8_lossy(&line) + "\n");
        }
        let (code, peak_kibibytes) = sampler.join().expect("sampling does not panic")?;
        Ok(Observation { code, output, broken_after, peak_kibibytes })
    })
}

/// The largest peak resident memory among a process and its descendants that run the same executable.
fn peak_kibibytes(pid: &str) -> Option<u64> {
    let executable = |pid: &str| fs::read_link(format!("/proc/{pid}/exe")).ok();
    let own = executable(pid)?;
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let peak = status.split_once("VmHWM:")?.1.split_whitespace().next()?.parse().ok();
    let threads = fs::read_dir(format!("/proc/{pid}/task")).ok()?.flatten();
    let children: String =
        threads.filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok()).collect();
    let copies = children.split_whitespace().filter(|child| executable(child).as_ref() == Some(&own));
    copies.filter_map(peak_kibibytes).max().max(peak)
}

/// A private PostgreSQL with an empty database. It shuts down when dropped.
struct Postgres {
    process: Child,
    _folder: TempDir,
}

impl Postgres {
    /// Starts the server with the settings that fencepost uses for speed. Returns it and its URL.
    fn start() -> io::Result<(Postgres, String)> {
        let folder = tempfile::tempdir()?;
        // PostgreSQL refuses to run as root.
        let mut prefix = "";
        if folder.path().metadata()?.uid() == 0 {
            chown(&folder, Some(65534), None)?;
            prefix = "setpriv --reuid=65534 --regid=65534 --clear-groups";
        }
        let command = |line: &str| {
            let path = "PATH=$PATH:$(ls -dv /usr/lib/postgresql/*/bin | tail -n 1)";
            let mut shell = Command::new("sh");
            shell.current_dir(&folder).args(["-c", &format!("{path}; exec {prefix} {line}")]);
            shell
        };
        let initdb = "initdb -D data -A trust -U shop -E UTF8 --locale=C --no-sync --wal-segsize=1";
        output_of(&mut command(initdb))?;
        let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
        let postgres = format!("postgres -D data -h 127.0.0.1 -p {port} -k '' -F -B 16MB");
        let process = command(&postgres).stderr(Stdio::piped()).spawn()?;
        let mut server = Postgres { process, _folder: folder };
        let mut log = String::new();
        let mut reader = BufReader::new(server.process.stderr.take().expect("it is piped"));
        while !log.contains("ready to accept connections") {
            if reader.read_line(&mut log)? == 0 {
                return Err(io::Error::other(format!("PostgreSQL did not start:\n{log}")));
            }
        }
        Ok((server, format!("postgresql+psycopg://shop@127.0.0.1:{port}/postgres")))
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        // SIGKILL would leave the server's shared memory behind.
        process::succeeds("sh", &["-c", &format!("kill -INT {}", self.process.id())]);
        let _ = self.process.wait();
    }
}

/// The size and duration of a search, without the start of the service and the final cold sample.
#[derive(Debug, PartialEq)]
pub struct Speed {
    runs: u32,
    seconds: f64,
}

impl Speed {
    /// Parses a line such as `8 runs in 0.250 s after the start`; `None` if a number is zero.
    fn parse(line: &str) -> Option<Speed> {
        let (runs, seconds) = line.strip_suffix(" s after the start")?.split_once(" runs in ")?;
        let speed = Speed { runs: runs.parse().ok()?, seconds: seconds.parse().ok()? };
        (speed.runs > 0 && speed.seconds > 0.0).then_some(speed)
    }

    pub fn per_second(&self) -> f64 {
        f64::from(self.runs) / self.seconds
    }
}

struct Figures {
    warm: Speed,
    cold: Speed,
    megabytes: u64,
    /// The seconds until fencepost reported the race.
    fencepost: f64,
    /// The seconds until frontrun hit the race, or the reason why it did not.
    frontrun: Result<f64, &'static str>,
}

impl Figures {
    fn ratio(&self) -> f64 {
        self.warm.per_second() / self.cold.per_second()
    }

    fn table(&self) -> String {
        let row = |name: &str, value: String, note: &str| {
            format!("{name:<38} {value:>9}  {note}").trim_end().to_owned() + "\n"
        };
        let speed = |name, speed: &Speed| {
            let note = format!("{} runs in {:.3} s", speed.runs, speed.seconds);
            row(name, format!("{:.2}", speed.per_second()), &note)
        };
        let frontrun = self.frontrun.map_or_else(str::to_owned, |seconds| format!("{seconds:.1}"));
        [
            speed("for-update: warm runs a second", &self.warm),
            speed("for-update: cold runs a second", &self.cold),
            row("ratio of warm to cold", format!("{:.1}", self.ratio()), &RATIO.beside(self.ratio())),
            row("peak memory in MB", self.megabytes.to_string(), &format!("(limit: {MAX_MEGABYTES})")),
            row("no-lock: seconds to find the race", format!("{:.1}", self.fencepost), "fencepost"),
            row("no-lock: seconds to find the race", frontrun, FRONTRUN),
        ]
        .concat()
    }

    fn judge(&self) -> TaskOutcome {
        excess_memory("fencepost", self.megabytes, MAX_MEGABYTES)
            .map_or(TaskOutcome::Passed, TaskOutcome::Failed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn figures(warm_runs: u32, megabytes: u64) -> Figures {
        let [warm, cold] = [warm_runs, 2].map(|runs| Speed { runs, seconds: 1.0 });
        Figures { warm, cold, megabytes, fencepost: 1.0, frontrun: Err("not found") }
    }

    #[test]
    fn the_speed_is_read_and_never_infinite() {
        assert_eq!(Speed::parse("8 runs in 0.250 s after the start"), Some(Speed { runs: 8, seconds: 0.25 }));
        assert_eq!(Speed::parse("8 runs in 0.000 s after the start"), None);
        assert_eq!(Speed::parse("0 runs in 0.250 s after the start"), None);
    }

    #[test]
    fn the_ratio_has_an_aim_and_only_the_memory_has_a_limit() {
        assert!(figures(40, 300).table().contains("not found  frontrun"));
        assert!(figures(39, 300).table().contains("19.5  (aim: at least 20, missed)"));
        assert_eq!(figures(39, 300).judge(), TaskOutcome::Passed);
        assert_eq!(figures(40, 301).judge().word(), "FAILED");
    }
}
