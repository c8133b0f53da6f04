//! Compiles the project that `new lock` wrote in a release against today's library.

use super::Break;
use super::release::{Release, files_in};
use crate::support::{CommandOutput, ROOT, TempProject, cargo_without_madsim, type_errors};

fn project_of(release: &Release) -> TempProject {
    let project = TempProject::new();
    for file in files_in(&release.path("lock-project")) {
        let text = release.read(&format!("lock-project/{file}")).replace("{{checkout}}", ROOT);
        project.write(file.strip_suffix(".txt").expect("the files end in .txt"), text);
    }
    project
}

pub fn breaks(release: &Release) -> Vec<Break> {
    let errors = type_errors(project_of(release).folder.path());
    errors.into_iter().map(|errors| Break::new("rustc", errors)).collect()
}

/// Checks the project as its owner does: with cargo, and without madsim.
pub fn breaks_with_cargo(release: &Release) -> Vec<Break> {
    let project = project_of(release);
    // Today's versions of the dependencies are the ones that are available offline.
    project.write("Cargo.lock", std::fs::read(format!("{ROOT}/Cargo.lock")).unwrap());
    let mut build = cargo_without_madsim(project.folder.path(), "check --offline --all-targets");
    let output = CommandOutput::of(&mut build);
    if output.code == 0 { Vec::new() } else { vec![Break::new("cargo check", output.stderr)] }
}
