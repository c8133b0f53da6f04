//! Asks the command line about a file, and names the ways in which its answer can be wrong.

use crate::support::{BINARY, CommandOutput, TempProject, command_in};
use fencepost_sweep::Harm;
use serde_json::Value;

/// The share by which a margin may be too large.
pub const TOLERANCE: f64 = 0.05;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Flaw {
    WrongHeld,
    MissedDamage,
    /// The cell lacks another harm that is worse than those which it has.
    MissedHarm,
    MarginTooLarge,
    /// A harm or a small margin that arithmetic rules out.
    FalseAlarm,
    Disagreement,
    Unclear,
}

/// The safe sizes of a fault, in seconds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Safe {
    UpTo(f64),
    From(f64),
}

/// One cell of the grid.
#[derive(Debug)]
pub struct Answer {
    pub worst: Option<Harm>,
    /// The kind of fault that the margin is about, and its safe sizes. `None` if the cell calls no size safe.
    pub margin: Option<(String, Safe)>,
    pub harm_at_margin: Option<Harm>,
    pub unclear: Option<String>,
}

/// Runs a command on a file with this name and text, and returns its JSON event of this kind.
pub fn event(command: &str, name: &str, text: &str, kind: &str) -> Value {
    let project = TempProject::new();
    project.write(&format!("{name}.toml"), text);
    let program = std::env::var("AUDIT_PROGRAM").unwrap_or_else(|_| BINARY.to_owned());
    let arguments = format!("{} --format json", command.replace("FILE", &format!("{name}.toml")));
    let output = CommandOutput::of(&mut command_in(&project.folder, &program, &arguments));
    let mut events = output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.find(|event| event["event"] == kind).unwrap_or_else(|| panic!("{text}\n{}", output.stderr))
}

pub fn seconds(nanos: &Value) -> Option<f64> {
    Some(nanos.as_f64()? / 1e9)
}

impl Answer {
    pub fn of(name: &str, text: &str) -> Answer {
        let grid = event("run FILE --grid --ask --no-store --jobs 1", name, text, "grid");
        Answer::of_cell(
            grid["cells"].as_array().unwrap().iter().find(|cell| cell["variant"] == "it").unwrap(),
        )
    }

    pub fn of_cell(cell: &Value) -> Answer {
        let (worst, margin) = (cell["failures"][0]["harm"].as_str().and_then(Harm::of), &cell["margin"]);
        let sizes = seconds(&margin["safe"]).zip(seconds(&margin["breaks"]));
        let safe =
            sizes.map(|(safe, breaks)| if safe < breaks { Safe::UpTo(safe) } else { Safe::From(safe) });
        let is_clear = cell["verdict"] == "held" || worst.is_some() && !margin.is_null();
        Answer {
            worst,
            margin: margin["fault"].as_str().map(str::to_owned).zip(safe),
            harm_at_margin: margin["property"].as_str().map(Harm::of_property),
            unclear: (!is_clear).then(|| format!("{}: {}", cell["verdict"], cell["unclear"])),
        }
    }

    /// The flaw of this answer, given that the harm can be done.
    pub fn misses(&self, harm: Harm) -> Option<Flaw> {
        match self.worst {
            None => Some(Flaw::WrongHeld),
            Some(worst) if worst <= harm => None,
            Some(_) if harm == Harm::Data => Some(Flaw::MissedDamage),
            Some(_) => Some(Flaw::MissedHarm),
        }
    }

    /// The largest size of the fault that the margin calls safe, if smaller ones are safe too.
    pub fn safe_up_to(&self) -> Option<f64> {
        match self.margin {
            Some((_, Safe::UpTo(safe))) => Some(safe),
            _ => None,
        }
    }
}
