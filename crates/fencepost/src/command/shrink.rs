//! `fencepost shrink`: writes the smallest scenario that still shows a violation, as a regression test.

use super::new::schema_line;
use super::shared_args::{RuntimeArg, runtime};
use super::{Outcome, index};
use crate::output::{print, print_data};
use crate::output_file::{is_stdout, save};
use crate::output_kind::{OutputKind, PARTLY_SHRUNK};
use crate::supervisor::Supervision;
use crate::typed_command::quoted_path;
use clap::Args;
use fencepost_explore::grid::Story;
use fencepost_explore::{Shrunk, shrink as shrink_case};
use fencepost_report::shrunk;
use fencepost_report::width::{TEXT, wrapped};
use fencepost_sweep::{Catalogue, Exit, REGRESSIONS, Refused, SCENARIO_FOLDER};
use std::fs;
use std::path::{Path, PathBuf};

#[derive(Debug, Args)]
pub(crate) struct ShrinkArgs {
    /// Case such as `pause-past-lease/plain@17`, or scenario file with one run
    pub case: String,
    /// The only violated property to preserve [default: the unexpected one, and the worst one]
    #[arg(long, value_name = "PROPERTY")]
    pub keep: Option<String>,
    /// Write a file that passes as long as the violation occurs [default: a regression test,
    /// which fails until the cause is fixed]
    #[arg(long)]
    pub expect_broken: bool,
    /// File to write; `-` writes to standard output [default: a new file in
    /// `scenarios/regressions`]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Runtime under the simulator [default: the best in this build]
    #[arg(long, value_enum)]
    pub runtime: Option<RuntimeArg>,
}

pub(crate) fn shrink(catalogue: &Catalogue, args: &ShrinkArgs, supervision: &Supervision) -> Outcome {
    let (runtime, index) = (runtime(args.runtime)?, index(catalogue)?);
    let stop = supervision.stop_on_ctrl_c();
    let smaller = match shrink_case(catalogue, &index, &args.case, args.keep.as_deref(), runtime, &stop) {
        Err(_) if stop.is_raised() => return Ok(Exit::Stopped),
        smaller => smaller?,
    };
    let text =
        if args.expect_broken { shrunk::example_file(&smaller) } else { shrunk::regression_file(&smaller) };
    if args.out.as_deref().is_some_and(is_stdout) {
        print_data(&text);
    } else {
        let path = args.out.clone().unwrap_or_else(|| default_path(&smaller, &args.case));
        let mark = if smaller.stopped { format!("{PARTLY_SHRUNK}\n") } else { String::new() };
        write(&path, &format!("{}{mark}\n{text}", schema_line(&path)))?;
        print(&shrunk::to_text(&smaller));
        print(&format!("Wrote  {}\n", path.display()));
        if !args.expect_broken {
            print(&wrapped("Note   ", "       ", shrunk::how_to_fix(&smaller), TEXT));
        }
        print(&format!("Next   fencepost replay {}\n", quoted_path(&path)));
    }
    Ok(if smaller.stopped { Exit::Stopped } else { Exit::AsExpected })
}

fn default_path(Shrunk { case, name, .. }: &Shrunk, typed: &str) -> PathBuf {
    let of_story =
        Story::of_case(typed).map(|story| format!("{}-{}-{}", case.scenario, case.variant, story.word()));
    Path::new(SCENARIO_FOLDER).join(REGRESSIONS).join(format!("{}.toml", of_story.as_ref().unwrap_or(name)))
}

/// Writes the shrunk scenario. It replaces only what a stopped command wrote, because users edit these files.
fn write(path: &Path, text: &str) -> Result<(), Refused> {
    if fs::read_to_string(path).is_ok_and(|there| there == text) {
        return Ok(());
    }
    if let Some(folder) = path.parent().filter(|folder| !folder.as_os_str().is_empty()) {
        fs::create_dir_all(folder).map_err(|error| {
            Refused::bad(
                format!("the folder `{}` cannot be created: {error}", folder.display()),
                "name another file with `--out`",
            )
        })?;
    }
    save(OutputKind::PartlyShrunkScenario, path, text)
}
