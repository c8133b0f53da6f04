//! Runs the steps of [`super::story`] on a model, and reads the observation from the events.
//!
//! | second | step |
//! |---|---|
//! | 5 to 45, 50 to 90 | the holder `c1` has the lock; a backup belongs at 47 |
//! | 95 | it takes the lock again; the operator acts at 93 or 96 |
//! | 98 | the rival `c2` begins to ask |
//! | 125, 135 | the holder renews, and releases |

use super::story::Observation;
use super::support::TempProject;
use serde_json::Value;

const SEEDS: u64 = 5;
const HOLDER: u64 = 0;
const RIVAL: u64 = 1;

/// The parts of a scenario that differ between cases. Settings and faults are the insides of TOML inline tables.
pub struct Model<'a> {
    pub lock: &'a str,
    pub settings: &'a str,
    pub faults: &'a [&'a str],
}

impl Model<'_> {
    /// Checks that the real servers and each run of the model give the expected observation.
    #[track_caller]
    pub fn assert_agrees(&self, real: Observation, expected: Observation) {
        let project = TempProject::new();
        project.write("case.toml", self.scenario());
        let mut model: Vec<Observation> = (1..=SEEDS).map(|seed| observe(&run(&project, seed))).collect();
        model.dedup();
        assert!(
            real == expected && model == [expected],
            "expected: {expected:?}\nreal:     {real:?}\nmodel:   {model:?}\n{}",
            self.scenario()
        );
    }

    fn scenario(&self) -> String {
        let Model { lock, settings, faults } = self;
        let faults = faults.iter().map(|fault| format!("{{ {fault} }}")).collect::<Vec<_>>().join(", ");
        format!(
            "format = 5
             title = 'An operation'
             length = '170s'
             lock = '{lock}'
             settings = {{ {settings} }}
             clients.count = 2
             variant.only = {{}}
             fault = [{faults}]
             [workload]
             think = '5s'
             hold = '40s'
             extend-every = '30s'
             patience = '20s'
             last-arrives = '93s'"
        )
    }
}

/// Returns the events of a run, up to the time at which the simulator heals all faults.
fn run(project: &TempProject, seed: u64) -> Vec<Value> {
    let output = project.run(&format!("replay case.toml/only@{seed} --all --format json"));
    let lines = output.stdout.lines().filter(|line| !line.contains(r#""from":"trace""#));
    let mut events: Vec<Value> = lines.map(|line| serde_json::from_str(line).unwrap()).collect();
    let summary = events.pop().unwrap_or_else(|| panic!("{}", output.stderr));
    let fates = summary["fates"].as_array().unwrap_or_else(|| panic!("{summary}"));
    assert!(fates.iter().all(|fate| fate["fired"].is_object()), "a fault did not fire: {fates:?}");
    let healed =
        events.iter().find(|it| it["event"] == "calm-tail").expect("the run is complete")["at"].as_u64();
    events.retain(|it| it["at"].as_u64() < healed);
    let time_of = |name: &str| events.iter().find(|it| it["event"] == name)?["at"].as_f64();
    if let (Some(promoted), Some(demoted)) = (time_of("promoted"), time_of("demoted")) {
        println!("model: {:.1} s from promotion to demotion", (demoted - promoted) / 1e9);
    }
    events
}

fn observe(events: &[Value]) -> Observation {
    let grants: Vec<&Value> = events.iter().filter(|it| it["event"] == "belief-started").collect();
    let results = events.iter().filter(|it| it["event"] == "returned" && it["tag"]["owner"] == HOLDER);
    let outcomes: Vec<&str> = results.filter_map(|it| it["outcome"].as_str()).collect();
    let after_third_grant = outcomes.split(|it| *it == "granted").nth(3).unwrap_or_default();
    Observation {
        two_holders: has_two_holders(events),
        tokens_grow: grants
            .is_sorted_by(|earlier, later| earlier["token"].as_u64() < later["token"].as_u64()),
        holder_renews: after_third_grant.contains(&"extended"),
        holder_releases: after_third_grant.contains(&"released"),
        rival_acquires: grants.iter().any(|it| it["tag"]["owner"] == RIVAL),
        running_servers: (0..3).filter(|server| is_running(events, *server)).count(),
    }
}

fn has_two_holders(events: &[Value]) -> bool {
    let mut tenures = Vec::new();
    events.iter().any(|event| {
        match event["event"].as_str() {
            Some("belief-started") => tenures.push(&event["tenure"]),
            Some("belief-ended" | "deadline-reached") => tenures.retain(|it| **it != event["tenure"]),
            _ => {}
        }
        tenures.len() > 1
    })
}

fn is_running(events: &[Value], process: u64) -> bool {
    let last = events.iter().rfind(|it| it["from"] == "world" && it["process"] == process);
    last.is_some_and(|it| it["event"] == "started")
}
