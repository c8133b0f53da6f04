//! Compiles the project that `new lock` wrote in a release against today's library.

use super::Break;
use super::release::{Release, files_in};
use crate::support::{CommandOutput, ROOT, TempProject, cargo_without_madsim};

pub fn breaks(release: &Release) -> Vec<Break> {
    let project = TempProject::new();
    for file in files_in(&release.path("lock-project")) {
        let text = release.read(&format!("lock-project/{file}")).replace("{{checkout}}", ROOT);
        project.write(file.strip_suffix(".txt").expect("the files end in .txt"), text);
    }
    // Today's versions of the dependencies are the ones that are available offline.
    project.write("Cargo.lock", std::fs::read(format!("{ROOT}/Cargo.lock")).unwrap());
    let mut build = cargo_without_madsim(project.folder.path(), "check --offline --all-targets");
    let output = CommandOutput::of(&mut build);
    if output.code == 0 { Vec::new() } else { vec![Break::new("cargo check", output.stderr)] }
}
