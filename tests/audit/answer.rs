//! Asks the command line about a file, and names the ways in which its answer can be wrong.

use crate::support::{BINARY, CommandOutput, TempProject, command_in};
use fencepost_model::Span;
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
    /// Fewer faults than the cell names do its harm.
    WrongCount,
    /// The story of a margin has another harm, count or size than the margin.
    WrongStory,
    /// A row changes if another lock is named.
    DependsOnCompany,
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

/// The margin of one harm.
#[derive(Clone, Debug, PartialEq)]
pub struct Margin {
    pub harm: Harm,
    /// The kind of fault that it is about; `None` if the harm needs none.
    pub fault: Option<String>,
    pub count: usize,
    /// `None` if the cell calls no size safe.
    pub safe: Option<Safe>,
    pub breaks: Option<f64>,
}

/// One cell of the grid.
#[derive(Debug)]
pub struct Answer {
    pub worst: Option<Harm>,
    /// One for each harm that was done, the worst first.
    pub margins: Vec<Margin>,
    pub unclear: Option<String>,
    /// The longest outage in seconds; `None` if none was measured.
    pub outage: Option<f64>,
}

/// The build of fencepost to ask.
pub fn program() -> String {
    std::env::var("AUDIT_PROGRAM").unwrap_or_else(|_| BINARY.to_owned())
}

/// Runs a command on a file with this name and text, and returns its lines of JSON.
fn json_lines(command: &str, name: &str, text: &str) -> (Vec<Value>, String) {
    let project = TempProject::new();
    project.write(&format!("{name}.toml"), text);
    let arguments = format!("{} --format json", command.replace("FILE", &format!("{name}.toml")));
    let output = CommandOutput::of(&mut command_in(&project.folder, &program(), &arguments));
    (output.stdout.lines().map(|line| serde_json::from_str(line).unwrap()).collect(), output.stderr)
}

/// Runs a command on a file with this name and text, and returns its JSON event of this kind.
pub fn event(command: &str, name: &str, text: &str, kind: &str) -> Value {
    let (events, errors) = json_lines(command, name, text);
    events.into_iter().find(|event| event["event"] == kind).unwrap_or_else(|| panic!("{text}\n{errors}"))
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
        let harms = Vec::from_iter(
            cell["failures"].as_array().unwrap().iter().map(|it| it["harm"].as_str().unwrap()),
        );
        // Builds up to f9526dda have one margin for the whole cell.
        let all =
            cell["margins"].as_array().cloned().unwrap_or_else(|| vec![cell["margin"].clone(); harms.len()]);
        let margin = |(margin, harm): (&Value, &&str)| {
            let sizes = seconds(&margin["safe"]).zip(seconds(&margin["breaks"]));
            Margin {
                harm: Harm::of(margin["harm"].as_str().unwrap_or(harm)).unwrap(),
                fault: margin["fault"].as_str().map(str::to_owned),
                count: margin["times"].as_u64().unwrap_or(0) as usize,
                safe: sizes
                    .map(|(safe, breaks)| if safe < breaks { Safe::UpTo(safe) } else { Safe::From(safe) }),
                breaks: seconds(&margin["breaks"]),
            }
        };
        let margins = Vec::from_iter(all.iter().filter(|it| !it.is_null()).zip(&harms).map(margin));
        let is_clear = cell["verdict"] == "held" || !harms.is_empty() && margins.len() == harms.len();
        Answer {
            worst: harms.first().copied().and_then(Harm::of),
            margins,
            outage: cell["longest_outage"].as_str().map(|time| time.parse::<Span>().unwrap().0 as f64 / 1e9),
            unclear: (!is_clear).then(|| format!("{}: {}", cell["verdict"], cell["unclear"])),
        }
    }

    pub fn margin(&self, harm: Harm) -> Option<&Margin> {
        self.margins.iter().find(|margin| margin.harm == harm)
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

    /// The largest size of the fault that all margins call safe, if smaller ones are safe too.
    pub fn safe_up_to(&self) -> Option<f64> {
        self.margins.iter().map(Margin::safe_up_to).reduce(|one, other| Some(one?.min(other?)))?
    }
}

impl Margin {
    /// The size up to which every fault is called safe. It is zero if even the smallest does the harm.
    pub fn tolerated(&self) -> f64 {
        self.safe_up_to().unwrap_or(0.0)
    }

    pub fn safe_up_to(&self) -> Option<f64> {
        match self.safe {
            Some(Safe::UpTo(safe)) => Some(safe),
            _ => None,
        }
    }
}
