//! Writes the Dockerfile of a sweep on Kubernetes: the program, and the files that the sweep names.

use super::super::CreatedFiles;
use fencepost_sweep::selection::origin::designs_file;
use fencepost_sweep::{Refused, SCENARIO_FOLDER, TextFile};
use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

const START: &str = "\
# The image of a sweep. If your designs read values from other files, copy those too.
FROM debian:stable-slim
COPY fencepost /usr/local/bin/
WORKDIR /project
";

/// `run` has the arguments of `fencepost run`.
pub(super) fn write(path: &Path, run: &[String], created: &mut CreatedFiles) -> Result<(), Refused> {
    let named =
        run.iter().map(String::as_str).chain([SCENARIO_FOLDER]).map(PathBuf::from).filter(|it| it.exists());
    let with_designs = |file: PathBuf| {
        let designs = TextFile::SCENARIO.read(&file).ok().and_then(|text| designs_file(&file, &text));
        [Some(file), designs].into_iter().flatten()
    };
    let mut text = START.to_owned();
    for file in BTreeSet::from_iter(named.flat_map(with_designs)) {
        if file.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir)) {
            text +=
                &format!("COPY {}\n", serde_json::json!([file.to_string_lossy(), file.to_string_lossy()]));
        } else {
            created.note(format!(
                "Copy {} into the image yourself: it may lie outside this folder.",
                file.display()
            ));
        }
    }
    created.write(path, text)
}
