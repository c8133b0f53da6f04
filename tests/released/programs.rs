//! Compiles the templates and examples of a release against today's library.

use super::Break;
use super::release::{Release, unpack};
use crate::support::{CommandOutput, ROOT, TempProject, cargo_without_madsim, type_errors};

/// The three templates of `new lock`, the two locks that `own-lock.md` links, and both example services.
const PROGRAMS: [&str; 6] =
    ["frozen-redis", "frozen-store", "frozen-quorum", "frozen-services", "multi-paxos", "openraft"];

/// The templates that need no other crate than `fencepost`, so that they can be checked without cargo.
const LOCK_PROJECTS: [&str; 2] = ["frozen-redis", "frozen-store"];

fn unpacked(release: &Release) -> TempProject {
    let project = TempProject::new();
    unpack(&release.path("programs.tar.gz"), &project);
    for program in PROGRAMS {
        let manifest = format!("{program}/Cargo.toml");
        project.write(&manifest, project.read(&manifest).replace("{{checkout}}", ROOT));
    }
    project
}

pub fn breaks_of_lock_projects(release: &Release) -> Vec<Break> {
    let project = unpacked(release);
    let mut breaks = Vec::new();
    for program in LOCK_PROJECTS {
        let errors = type_errors(&project.path(program));
        breaks.extend(errors.map(|errors| Break::new(program, errors)));
    }
    breaks
}

/// Checks each program with cargo, and without madsim. That leaves out the benchmark of `openraft`, which calls madsim.
pub fn breaks_with_cargo(release: &Release) -> Vec<Break> {
    let project = unpacked(release);
    let check = |program: &str| {
        // Today's versions of the dependencies are the ones that are already compiled.
        project.write(&format!("{program}/Cargo.lock"), std::fs::read(format!("{ROOT}/Cargo.lock")).unwrap());
        let mut cargo = cargo_without_madsim(&project.path(program), "check --bins --tests --examples");
        let output = CommandOutput::of(&mut cargo);
        (output.code != 0).then(|| Break::new(program, output.stderr))
    };
    PROGRAMS.into_iter().filter_map(check).collect()
}
