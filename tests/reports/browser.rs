//! Writes pages with steppers, and runs the tests in `tests/browser` on them in Chromium.

use crate::support::{BINARY, CATALOGUE, INDEX, ROOT, TempProject, command_in, succeed};
use fencepost_model::{ClientEvent, Event, EventKind, Finding, ProcessId, TraceEvent};
use fencepost_report::replay_html;
use fencepost_sim::Runtime;
use std::sync::Arc;

/// Text that would run a script if a page took it for markup. `stepper.test.js` has it too.
const MARKUP: &str = "</script><img src=x onerror=\"document.title='run'\"><!-- ##[error] &amp;";

/// The page of a run in which every name, a log line of each machine and a panic contain [`MARKUP`].
fn page_with_markup() -> String {
    let mut replayed =
        fencepost::replay(&CATALOGUE, &INDEX, "pause-past-lease/plain@0", Runtime::best()).unwrap();
    let marked = |name: &str| format!("{name}{MARKUP}");
    replayed.scenario.as_mut().unwrap().title = marked("title");
    let (roster, history) = (Arc::make_mut(&mut replayed.result.roster), &mut replayed.result.history);
    let names = roster.processes.iter_mut().map(|it| &mut it.name);
    let names = names.chain(roster.owners.iter_mut().map(|it| &mut it.name));
    for name in names.chain(roster.locks.iter_mut().map(|it| &mut it.name)).filter(|it| &***it != "resource")
    {
        *name = marked(name).into();
    }
    let last = history.last().unwrap().clone();
    let line = TraceEvent::Printed { process: ProcessId(0), line: marked("line\x1b").into() };
    let panic = ClientEvent::Misbehaved { owner: None, finding: Finding::ServerPanicked(marked("panic")) };
    history.extend(
        [EventKind::Trace(line), EventKind::Client(panic)].map(|kind| Event { kind, ..last.clone() }),
    );
    replay_html(&replayed, false)
}

#[test]
#[ignore = "needs browser"]
fn a_browser_steps_through_a_split_brain() {
    let project = TempProject::new();
    project.run("replay split-brain/sentinel@0 --html split-brain.html").expect(0, &[]);
    let faults = "[[fault]]\nat = '1s'\njump = { who = 'c1', by = '3s' }\n\
        [[fault]]\nat = '2s'\npartition = { who = 'leader', hold = '5s' }\n\
        [[fault]]\nat = '8s'\nkill = { who = 'c2' }";
    project.write(
        "raft.toml",
        format!("format = 3\ntitle = 'Raft'\nseeds = 1\nlength = '9s'\nlocks = ['raft']\n{faults}"),
    );
    project.run("replay raft.toml --html raft.html").expect(0, &[]);
    project
        .run("run four-locks --grid --scenario pause --lock redis,redlock --seeds 5 --html report.html")
        .expect(0, &[]);
    project
        .run("verify sql-release-no-owner-check/by-name --first --effort 0.1 --html verify.html")
        .expect(1, &[]);
    project.run("compare redis redlock --lease 2s --html compare.html").expect(0, &[]);
    project.run("compare redis redlock quorum --lease 2s --out sent").expect(0, &[]);
    std::fs::create_dir(project.path("inbox")).unwrap();
    std::fs::rename(project.path("sent"), project.path("inbox/from a colleague")).unwrap();
    project.write("markup.html", page_with_markup());
    let mut node = command_in(
        format!("{ROOT}/tests/browser"),
        "node",
        "--test --test-reporter tap --test-concurrency 1 stepper.test.js answer.test.js sent.test.js",
    );
    let output = succeed(node.env("PAGES", project.folder.path()).env("FENCEPOST", BINARY));
    assert!(output.contains("# skipped 0") && !output.contains("# pass 0"), "{output}");
}
