//! Holds the guard against arithmetic: without renewal, the margin of a pause is the lease minus the work.

use super::{annotations, edit, event};
use crate::support::{TempProject, env_number, is_long};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

/// The lease and the work in milliseconds.
#[derive(Clone, Copy, Debug)]
struct Numbers {
    lease: u64,
    work: u64,
}

/// The number of changed jobs for each baseline. Every other one has lost more than a tenth of its margin.
const CHANGES: u64 = 10;

impl Numbers {
    fn text(self) -> String {
        format!("lease = '{}ms'\nwork = '{}ms'", self.lease, self.work)
    }

    fn changed(self, shrinks: bool, random: &mut StdRng) -> Numbers {
        let percent = match (shrinks, random.random_bool(0.5)) {
            (true, true) => random.random_range(85..=89),
            (true, false) => random.random_range(10..=89),
            (false, true) => 100,
            (false, false) => random.random_range(100..=200),
        };
        let work =
            if random.random_bool(0.5) { self.work } else { self.work * random.random_range(50..=150) / 100 };
        Numbers { lease: work + (self.lease - self.work) * percent / 100, work }
    }
}

/// Returns whether the guard fails. All outputs of the run have to agree on that.
fn fails(project: &TempProject, run: u64, format: &str) -> bool {
    let output = project
        .run(&format!("compare lock.toml --against before --format {format} --junit j.xml --out {run}"));
    let printed = match format {
        "json" => event(&output, "finished")["findings"].is_array(),
        _ => !annotations(&output.stdout, "error").is_empty(),
    };
    let others = [
        printed,
        project.read("j.xml").contains("<failure"),
        project.read(&format!("{run}/index.html")).contains("<h1>Failed"),
    ];
    assert!(
        output.code <= 1 && others == [output.code == 1; 3],
        "{others:?}: {}{}",
        output.stdout,
        output.stderr
    );
    output.code == 1
}

#[test]
#[ignore = "needs the gate"]
fn the_guard_fails_exactly_if_arithmetic_says_that_a_margin_has_shrunk() {
    let pairs = env_number("GUARD_PAIRS").unwrap_or(if is_long() { 200 } else { 4 });
    let (mut random, mut wrong) = (StdRng::seed_from_u64(1), Vec::new());
    for first in (0..pairs).step_by(CHANGES as usize) {
        let lease = (3_000.0 * 200_f64.powf(random.random())) as u64;
        let before = Numbers { lease, work: lease * random.random_range(5..=70) / 100 };
        let lock = [
            "lock = 'coordinator'",
            "lock = 'redis'",
            "lock = 'coordinator'\ngate = 'token'",
            "lock = 'sql-lease'",
        ];
        let (project, lock) = (TempProject::new(), lock[(first / CHANGES) as usize % lock.len()]);
        project.write("lock.toml", format!("{lock}\n[job]\n{}\n", before.text()));
        project.run("compare lock.toml --accept --out before").expect(0, &[]);
        for run in first..pairs.min(first + CHANGES) {
            let shrinks = run % 2 == 0;
            let now = before.changed(shrinks, &mut random);
            edit(&project, "lock.toml", &before.text(), &now.text());
            if fails(&project, run, if run % 4 < 2 { "json" } else { "github" }) != shrinks {
                let summary = project.run(&format!("report {run} --summary")).stdout;
                wrong.push(format!(
                    "{lock}: {before:?} to {now:?}\n{}",
                    summary.split("Story").next().unwrap()
                ));
            }
            edit(&project, "lock.toml", &now.text(), &before.text());
        }
    }
    assert!(wrong.is_empty(), "{} of {pairs} are wrong:\n{}", wrong.len(), wrong.join("\n"));
}
