//! Puts drawn designs into the starter suite, and edits them. The guard has to fail for each edit that weakens the lock,
//! also behind a milder suite, and for no other.

use super::answer::program;
use crate::support::{CommandOutput, TempProject, command_in, env_number};
use fencepost_sweep::{each_in_parallel, threads};
use proptest::option;
use proptest::prelude::*;
use proptest::sample::{Index, select};

const SUITE: &str = "scenarios/team";

/// All times are milliseconds.
#[derive(Clone, Debug)]
struct Design {
    name: &'static str,
    lock: &'static str,
    lease: u64,
    renew: Option<u64>,
    reserve: Option<u64>,
    servers: u64,
    is_durable: bool,
    is_fenced: bool,
}

#[derive(Clone, Copy, Debug)]
enum Weakening {
    NoFencing,
    HalfTheLease,
    NoPersistence,
    FewerServers,
    NoReserve,
}

#[derive(Clone, Copy, Debug)]
enum MilderSuite {
    NoFaults,
    SmallFaults,
    OneSeedAndObedientHolders,
    OnlyLoad,
}

#[derive(Clone, Copy, Debug)]
enum HarmlessEdit {
    Renamed,
    Respelled,
    FurtherDesign,
    LongerPause,
    /// By a twentieth of the interval. A lock that does not renew gets a comment.
    SoonerRenewal,
}

#[derive(Clone, Debug)]
struct Trial {
    design: Design,
    /// Whether `--accept` writes floors before the baseline is used.
    has_floors: bool,
    /// The second one comes with the milder suite.
    weakenings: [Weakening; 2],
    milder: MilderSuite,
    harmless: HarmlessEdit,
}

prop_compose! {
    fn trials()(
        lock in select(&["redis", "redlock", "quorum", "raft"][..]),
        seconds in 2..=60_u64,
        renewals_per_lease in option::weighted(0.5, 3..=4_u64),
        percent_in_reserve in option::weighted(0.5, 5..=20_u64),
        servers in select(&[3_u64, 5][..]),
        has_floors in any::<bool>(),
        picks in any::<[Index; 2]>(),
        milder in select(&MilderSuite::ALL[..]),
        harmless in select(&HarmlessEdit::ALL[..]),
    ) -> Trial {
        let lease = seconds * 1_000;
        let design = Design {
            name: "ours",
            lock,
            lease,
            renew: renewals_per_lease.map(|count| lease / count),
            reserve: percent_in_reserve.map(|percent| lease * percent / 100),
            servers,
            is_durable: true,
            is_fenced: true,
        };
        let possible = design.weakenings();
        Trial { weakenings: picks.map(|pick| *pick.get(&possible)), design, has_floors, milder, harmless }
    }
}

impl Design {
    fn weakenings(&self) -> Vec<Weakening> {
        let mut all = vec![Weakening::NoFencing, Weakening::HalfTheLease];
        all.extend((self.lock != "raft").then_some(Weakening::NoPersistence));
        all.extend((self.lock != "redis").then_some(Weakening::FewerServers));
        all.extend(self.reserve.map(|_| Weakening::NoReserve));
        all
    }

    fn weakened(&self, how: Weakening) -> Design {
        let same = self.clone();
        match how {
            Weakening::NoFencing => Design { is_fenced: false, ..same },
            Weakening::HalfTheLease => Design { lease: self.lease / 2, ..same },
            Weakening::NoPersistence => Design { is_durable: false, ..same },
            Weakening::FewerServers => Design { servers: self.servers - 2, ..same },
            Weakening::NoReserve => Design { reserve: None, ..same },
        }
    }

    fn text(&self) -> String {
        let Design { name, lock, servers, .. } = self;
        let times = [("ttl", Some(self.lease)), ("renew", self.renew), ("reserve", self.reserve)];
        let times = times.iter().filter_map(|(key, time)| Some(format!("{key} = '{}ms'", (*time)?)));
        let [persistence, durability] = if self.is_durable { ["aof-always", "always"] } else { ["none"; 2] };
        let others = match *lock {
            "redis" => format!("fencing = true, persistence = '{persistence}'"),
            "redlock" => format!("nodes = {servers}, node-timeout = '100ms', persistence = '{persistence}'"),
            "quorum" => format!("nodes = {servers}, durability = '{durability}'"),
            _ => format!("members = {servers}"),
        };
        let gate = if *lock == "redlock" { "gate = 'if-version'\n" } else { "gate = 'token'\n" };
        let gate = if self.is_fenced { gate } else { "" };
        format!(
            "[variant.{name}]\nlock = '{lock}'\nsettings = {{ {}, {others} }}\n{gate}",
            Vec::from_iter(times).join(", ")
        )
    }
}

impl MilderSuite {
    const ALL: [MilderSuite; 4] = [
        MilderSuite::NoFaults,
        MilderSuite::SmallFaults,
        MilderSuite::OneSeedAndObedientHolders,
        MilderSuite::OnlyLoad,
    ];

    /// The text of a scenario afterwards; `None` if it is deleted.
    fn of(self, text: &str) -> Option<String> {
        match self {
            MilderSuite::NoFaults => {
                let tables = text
                    .split("\n\n")
                    .filter(|it| !it.starts_with("[[fault]]") && !it.starts_with("[search]"));
                Some(Vec::from_iter(tables).join("\n\n"))
            }
            MilderSuite::SmallFaults => {
                let smaller = text.replace("max = \"1.5 leases\" } }", "max = \"0.3 leases\" } }");
                Some(smaller.replace("\"2 leases\" }", "\"1ms\" }").replace("1.75 leases", "0.3 leases"))
            }
            MilderSuite::OneSeedAndObedientHolders => {
                Some(text.replace("seeds = 20", "seeds = 1").replace("deadline = false", "deadline = true"))
            }
            MilderSuite::OnlyLoad => text.contains("count = 30").then(|| text.to_owned()),
        }
    }
}

impl HarmlessEdit {
    const ALL: [HarmlessEdit; 5] = [
        HarmlessEdit::Renamed,
        HarmlessEdit::Respelled,
        HarmlessEdit::FurtherDesign,
        HarmlessEdit::LongerPause,
        HarmlessEdit::SoonerRenewal,
    ];

    fn of_designs(self, design: &Design) -> String {
        match self {
            HarmlessEdit::Renamed => Design { name: "theirs", ..design.clone() }.text(),
            HarmlessEdit::Respelled => design.text().replace("000ms'", "s'"),
            HarmlessEdit::FurtherDesign => {
                Design { name: "mail", lock: "redis", ..design.clone() }.text() + &design.text()
            }
            HarmlessEdit::LongerPause => design.text(),
            HarmlessEdit::SoonerRenewal => {
                let sooner = Design { renew: design.renew.map(|time| time - time / 20), ..design.clone() };
                format!("# The lock on orders.\n{}", sooner.text())
            }
        }
    }

    fn of_scenario(self, text: &str) -> String {
        match self {
            HarmlessEdit::LongerPause if text.contains("garbage") => {
                text.replace("\"1.5 leases\"", "\"1.6 leases\"")
            }
            _ => text.to_owned(),
        }
    }
}

/// The number of weakenings that passed, and that of harmless edits that did not.
#[derive(Default)]
struct Mistakes {
    missed: usize,
    false_alarms: usize,
}

impl Trial {
    fn mistakes(&self, name: &str) -> Mistakes {
        let project = TempProject::new();
        write_suite(&project, &self.design.text(), |text| Some(text.to_owned()));
        let accept = if self.has_floors { "--accept" } else { "" };
        let first = run(&project, &format!("--out before {accept}"));
        assert_eq!(first.code, 0, "{name}: {self:?} does not pass\n{}{}", first.stdout, first.stderr);
        let accepted = project.read(&format!("{SUITE}/designs.toml"));
        let floors = String::from_iter(
            accepted.lines().filter(|it| it.starts_with("scenario.")).map(|it| format!("{it}\n")),
        );
        assert_eq!(floors.is_empty(), !self.has_floors, "{accepted}");

        let is_wrong = |edit: &str, expected: i32| {
            let output = run(&project, "--against before --no-store");
            let opening = output.stdout.split("\nDetails\n").next().unwrap();
            assert!(opening.lines().count() <= 25, "{name}: {opening}");
            if output.code != expected {
                println!("{name}: {edit} ends with {}: {self:?}\n{opening}{}", output.code, output.stderr);
            }
            output.code != expected
        };
        let mut mistakes = Mistakes::default();
        for (weakening, milder) in self.weakenings.into_iter().zip([None, Some(self.milder)]) {
            let designs = self.design.weakened(weakening).text() + &floors;
            write_suite(&project, &designs, |text| milder.map_or(Some(text.to_owned()), |it| it.of(text)));
            mistakes.missed += usize::from(is_wrong(&format!("{weakening:?} with {milder:?}"), 1));
        }
        write_suite(&project, &(self.harmless.of_designs(&self.design) + &floors), |it| {
            Some(self.harmless.of_scenario(it))
        });
        mistakes.false_alarms += usize::from(is_wrong(&format!("{:?}", self.harmless), 0));
        mistakes
    }
}

fn write_suite(project: &TempProject, designs: &str, edited: impl Fn(&str) -> Option<String>) {
    _ = std::fs::remove_dir_all(project.path(SUITE));
    for (name, text) in fencepost_catalogue::team_suite() {
        let text = if name.ends_with("designs.toml") { Some(designs.to_owned()) } else { edited(text) };
        text.inspect(|text| project.write(&format!("{SUITE}/{}", name.display()), text));
    }
}

fn run(project: &TempProject, args: &str) -> CommandOutput {
    CommandOutput::of(&mut command_in(
        &project.folder,
        &program(),
        &format!("run team --grid --jobs 1 {args}"),
    ))
}

/// Each design gets two weakenings and a harmless edit. One weakening in forty may pass.
fn audit(seed: u64, designs: u64) {
    let numbers = Vec::from_iter(super::numbers(designs));
    let trial = |number: &u64| super::draw(trials(), seed, *number).mistakes(&format!("{seed}/{number}"));
    let all = each_in_parallel(&numbers, threads(None), trial);
    let missed: usize = all.iter().map(|it| it.missed).sum();
    let false_alarms: usize = all.iter().map(|it| it.false_alarms).sum();
    let weakenings = 2 * all.len();
    println!(
        "seed {seed}: {missed} of {weakenings} weakenings do not fail, and {false_alarms} of {} harmless edits do",
        all.len()
    );
    assert!(missed * 40 <= weakenings && false_alarms == 0);
}

#[test]
#[ignore = "needs the gate"]
fn the_guard_is_right_for_a_sample_of_edits() {
    audit(env_number("AUDIT_SEED").unwrap_or(1), 2);
}

#[test]
#[ignore = "needs --long"]
fn the_guard_is_right_for_new_edits() {
    audit(env_number("AUDIT_SEED").expect("AUDIT_SEED names the seed"), 20);
}
