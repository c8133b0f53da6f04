//! `cargo xtask bench --only page` measures how long Chromium takes to open the page of a long run.

use std::path::Path;
use std::process::Command;
use std::{fs, io};

use crate::aim::Aim;
use crate::baseline;
use crate::outcome::TaskOutcome;
use crate::process::{output_of, release_program};
use crate::programs::browser;
use crate::tools::Tools;

const NEEDED: [&str; 3] = ["chromium", "node", "npm"];
const MIN_EVENTS: usize = 100_000;
/// The aim for opening a page, as a multiple of the baseline.
const RATIO: f64 = 0.1;
/// The lengths of the runs. The second one exceeds the limit on the steps of a page, and has no aim.
const LENGTHS: [&str; 2] = ["65s", "300s"];

pub fn run(root: &Path) -> TaskOutcome {
    let tools = Tools::find_or_install(NEEDED.iter());
    match tools.problem(&NEEDED).or_else(|| browser::install(root).err()) {
        Some(problem) => TaskOutcome::NotRun(problem),
        None => TaskOutcome::of_misses(misses(root)),
    }
}

fn misses(root: &Path) -> io::Result<Vec<String>> {
    let (program, folder, mut misses) = (release_program(root)?, tempfile::tempdir()?, Vec::new());
    let aim = Aim::AtMost(RATIO * baseline::seconds(&program)?);
    let replay = |args: &[&str]| {
        output_of(Command::new(&program).args(["replay", "long.toml"]).args(args).current_dir(&folder))
    };
    for length in LENGTHS {
        let scenario = format!(
            "format = 3\ntitle = 'A long run'\nseeds = 1\nlength = '{length}'\nlocks = ['raft']\n\
             [[fault]]\nevery = '20s'\npartition = {{ who = 'leader', hold = '2s' }}\n"
        );
        fs::write(folder.path().join("long.toml"), scenario)?;
        let events = replay(&["--format", "json"])?.lines().filter(|line| line.contains("\"from\":")).count();
        replay(&["--html", "long.html"])?;
        let (page, mut node) = (folder.path().join("long.html"), Command::new("node"));
        let times = output_of(node.arg(root.join(browser::FOLDER).join("measure.js")).arg(&page))?;
        let [open, used, step]: [f64; 3] = serde_json::from_str(&times)?;
        let megabytes = fs::metadata(&page)?.len() as f64 / 1e6;
        println!(
            "{events:>7} events, {megabytes:.1} MB: opens in {open:.2} s ({used:.2} s of processor time), a step takes {:.0} ms",
            step * 1e3
        );
        if length == LENGTHS[0] {
            aim.print("seconds to open it", open);
            misses.extend(
                (events < MIN_EVENTS).then(|| format!("the run of {length} needs {MIN_EVENTS} events")),
            );
        }
    }
    Ok(misses)
}
