//! `fencepost shrink`: writes the smallest scenario that still shows a violation.

use super::new::schema_line;
use super::{Outcome, index};
use crate::args::{ShrinkArgs, runtime};
use crate::output::Output;
use crate::output_file::OutputFile;
use crate::supervisor::Supervision;
use fencepost_explore::{Catalogue, Exit, Refused, SCENARIO_FOLDER, Shrunk, shrink as shrink_case};
use fencepost_report::shrunk;
use std::fs;
use std::path::{Path, PathBuf};

/// The subfolder of the scenario folder for shrunk cases.
const REGRESSIONS: &str = "regressions";

pub(crate) fn shrink(catalogue: &Catalogue, args: &ShrinkArgs, supervision: &Supervision) -> Outcome {
    let (runtime, index) = (runtime(args.runtime)?, index(catalogue)?);
    let stop = supervision.stop_on_ctrl_c();
    let smaller = shrink_case(catalogue, &index, &args.case, args.keep.as_deref(), runtime, &stop)?;
    let mut output = Output::stdout();
    if args.out.as_deref().is_some_and(|path| path.as_os_str() == "-") {
        output.print_data(&shrunk::scenario_file(&smaller));
    } else {
        let path = args.out.clone().unwrap_or_else(|| usual_place(&smaller));
        write(&path, &format!("{}\n{}", schema_line(&path), shrunk::scenario_file(&smaller)))?;
        output.print(&shrunk::to_text(&smaller));
        let path = path.display();
        output.print(&format!("Wrote  {path}\nNext   fencepost replay {path}\n"));
    }
    Ok(if smaller.stopped { Exit::Stopped } else { Exit::AsExpected })
}

fn usual_place(smaller: &Shrunk) -> PathBuf {
    Path::new(SCENARIO_FOLDER).join(REGRESSIONS).join(format!("{}.toml", smaller.name))
}

/// Writes the file, but never overwrites different content, which somebody may have edited.
fn write(path: &Path, text: &str) -> Result<(), Refused> {
    if fs::read_to_string(path).is_ok_and(|there| there == text) {
        return Ok(());
    }
    if path.exists() {
        return Err(Refused::Bad {
            message: format!("`{}` already exists, and is different", path.display()),
            help: "name another file with `--out`".to_owned(),
        });
    }
    if let Some(folder) = path.parent().filter(|folder| !folder.as_os_str().is_empty()) {
        fs::create_dir_all(folder).map_err(|error| Refused::Bad {
            message: format!("the folder `{}` cannot be created: {error}", folder.display()),
            help: "name another file with `--out`".to_owned(),
        })?;
    }
    OutputFile::create(path)?.save(text)
}
