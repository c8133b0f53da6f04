//! The command line of `fencepost try`.

use super::options::{OUTPUT, Options, SEARCH};
use crate::scheduler::PartitionArg;
use clap::{Args, ValueEnum};
use fencepost_sweep::{Refused, TextFile};
use fencepost_try::fault::{InjectedFault, PlacedFault};
use std::path::{Path, PathBuf};

/// The options that replace the search by a single run.
const SINGLE_RUN: [&str; 5] = ["replay", "pause", "cut", "fault", "no_fault"];

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct TryArgs {
    /// Try file, which holds these options; `fencepost new try` writes one
    pub file: Option<PathBuf>,
    /// Program to test, as you start it. Separate different programs, such as an old and a new
    /// version, with `//` [default: a small example program]
    #[arg(last = true, value_name = "PROGRAM")]
    pub program: Vec<String>,
    #[command(flatten)]
    pub options: Options,
    /// Run once, with the order or fault that an earlier search has named under "Repeat"
    #[arg(long, value_name = "RUN", conflicts_with_all = ["pause", "cut", "fault", "no_fault", "partition"], help_heading = SEARCH)]
    pub replay: Option<String>,
    /// Run once, with a pause at a numbered place: `w1:9:31s` is the first copy's ninth send or answer
    #[arg(long, value_name = "PLACE:TIME", value_parser = pause, help_heading = SEARCH)]
    pub pause: Vec<PlacedFault>,
    /// Run once, and break the connection at this place, so that a command or its reply is lost
    #[arg(long, value_name = "PLACE", value_parser = cut, help_heading = SEARCH)]
    pub cut: Vec<PlacedFault>,
    /// Run once with another fault: `PLACE:kill`, `term`, `error`, `refuse:TIME`, `silence:TIME`, `restart`,
    /// `restart-empty`, `clock:TIME`, `server-clock:TIME`, `slow-work:TIME`, `failover`
    #[arg(long, value_name = "PLACE:FAULT", help_heading = SEARCH)]
    pub fault: Vec<PlacedFault>,
    /// Run once without a fault, and show what happens
    #[arg(long, conflicts_with_all = ["pause", "cut", "fault"], help_heading = SEARCH)]
    pub no_fault: bool,
    /// Try only part K of N of the faults, to split them between machines. With `auto` or `auto/N`,
    /// a Slurm array, Kubernetes or the CI server decides which part
    #[arg(long, value_name = "K/N", conflicts_with_all = ["pause", "cut", "fault"], help_heading = SEARCH)]
    pub partition: Option<PartitionArg>,
    /// Store the result in this folder, so that `fencepost merge` can join the parts
    #[arg(long, value_name = "DIR", conflicts_with_all = SINGLE_RUN, help_heading = OUTPUT)]
    pub out: Option<PathBuf>,
    /// Write the first damage that is found as a regression test: `test_buy.py` for pytest, `buy.test.js` or
    /// `buy.test.ts` for Vitest or Jest, or the try file `buy.toml`
    #[arg(long, value_name = "FILE", conflicts_with_all = SINGLE_RUN, help_heading = OUTPUT)]
    pub save_test: Option<PathBuf>,
    /// Also write the report as an HTML page
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub html: Option<PathBuf>,
    /// Also write the report as JUnit
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub junit: Option<PathBuf>,
    /// Also write the runs without overlap and the run of each finding, as JSON. With `--verbose`, all runs
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub log: Option<PathBuf>,
    #[command(flatten, next_help_heading = OUTPUT)]
    pub monitoring: crate::command::monitoring::MonitoringArgs,
    /// Output format
    #[arg(long, value_enum, default_value_t, help_heading = OUTPUT)]
    pub format: TryFormat,
    /// Also show what was tried, and findings that did no damage
    #[arg(long, short, help_heading = OUTPUT)]
    pub verbose: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum TryFormat {
    #[default]
    Pretty,
    Json,
    Github,
}

impl TryArgs {
    /// The faults given on the command line for a single run; empty with `--no-fault`. `None` if fencepost
    /// should search for harmful faults itself.
    pub fn planned(&self) -> Option<Vec<PlacedFault>> {
        let mut faults = [&self.pause[..], &self.cut, &self.fault].concat();
        faults.sort();
        (self.no_fault || !faults.is_empty()).then_some(faults)
    }

    /// Fills in the options missing from the command line with those from the options file, if one was given.
    pub fn with_file(&self) -> Result<TryArgs, Refused> {
        let Some(path) = &self.file else { return Ok(self.clone()) };
        let help = "a program of yours comes after `--`: `fencepost try -- python worker.py`";
        let text = TextFile::TRY.read(path).map_err(|error| Refused::unreadable(path, error, help))?;
        let text = crate::toml_format::check(&path.to_string_lossy(), &text, FILE_FORMAT)?;
        let file: Options = toml::from_str(&text).map_err(|error| invalid_file(path, &text, &error))?;
        let program = if self.program.is_empty() { file.program.clone() } else { self.program.clone() };
        if program.is_empty() {
            let help = "add `program = [\"python3\", \"worker.py\"]` to it, or type the program after `--`";
            return Err(Refused::bad(format!("`{}` names no program", path.display()), help));
        }
        Ok(TryArgs { program, options: self.options.or(&file), ..self.clone() })
    }
}

/// The newest value of the key `format` in a try file.
const FILE_FORMAT: u32 = 1;

fn invalid_file(path: &Path, text: &str, error: &toml::de::Error) -> Refused {
    let pasted = error.span().and_then(|span| fencepost_scenario::pasted_character(text, span.start));
    Refused::bad(
        format!("`{}` is not a valid try file\n{}", path.display(), error.to_string().trim_end()),
        pasted.unwrap_or("`fencepost new try` writes one to start from"),
    )
}

fn pause(text: &str) -> Result<PlacedFault, String> {
    let (place, time) = text.rsplit_once(':').ok_or("it looks like `w1:9:31s`")?;
    format!("{place}:pause:{time}").parse()
}

fn cut(text: &str) -> Result<PlacedFault, String> {
    Ok(PlacedFault { place: text.parse()?, fault: InjectedFault::Cut })
}
