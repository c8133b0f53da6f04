//! Determines which part of the work to run from the scheduler that started this process: a Slurm array, an
//! indexed Kubernetes job, or a parallel CI job.

use crate::output::print_stderr;
use fencepost_sweep::{Partition, Refused};
use std::str::FromStr;

/// The value of `--partition`.
///
/// Environment variables select a part only with `auto`. Many jobs set them for other reasons, and a partial
/// run must not be mistaken for a complete one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PartitionArg {
    Part(Partition),
    /// A job scheduler such as Slurm chooses the part of the sweep. Holds the number of parts, if given.
    Auto(Option<u64>),
}

/// The environment variables through which a job scheduler tells each parallel process its index.
struct Scheduler {
    name: &'static str,
    index: &'static str,
    /// The index that the scheduler gives to its first process: 0 or 1.
    first: u64,
    /// The variable with the total number of parts, if there is one.
    total: Option<&'static str>,
}

const SCHEDULERS: [Scheduler; 6] = [
    // Do not take the total from `SLURM_ARRAY_TASK_COUNT`: it is 1 if a lost task is resubmitted on its own.
    Scheduler { name: "Slurm", index: "SLURM_ARRAY_TASK_ID", first: 1, total: None },
    Scheduler { name: "Kubernetes", index: "JOB_COMPLETION_INDEX", first: 0, total: None },
    Scheduler { name: "GitLab", index: "CI_NODE_INDEX", first: 1, total: Some("CI_NODE_TOTAL") },
    Scheduler { name: "CircleCI", index: "CIRCLE_NODE_INDEX", first: 0, total: Some("CIRCLE_NODE_TOTAL") },
    Scheduler {
        name: "Buildkite",
        index: "BUILDKITE_PARALLEL_JOB",
        first: 0,
        total: Some("BUILDKITE_PARALLEL_JOB_COUNT"),
    },
    // Generic variables for other schedulers. On GitHub Actions, set them from `strategy.job-index` and
    // `strategy.job-total`.
    Scheduler {
        name: "the CI server",
        index: "FENCEPOST_JOB_INDEX",
        first: 0,
        total: Some("FENCEPOST_JOB_TOTAL"),
    },
];

impl FromStr for PartitionArg {
    type Err = String;

    fn from_str(text: &str) -> Result<PartitionArg, String> {
        match text.split_once('/') {
            None if text == "auto" => Ok(PartitionArg::Auto(None)),
            // Validate the number of parts by parsing `1/N`.
            Some(("auto", of)) => {
                format!("1/{of}").parse().map(|part: Partition| PartitionArg::Auto(Some(part.of)))
            }
            _ => text.parse().map(PartitionArg::Part),
        }
    }
}

impl PartitionArg {
    /// The part to run. If a scheduler has assigned it, this prints which one, and why.
    pub fn resolve(self) -> Result<Partition, Refused> {
        let of = match self {
            PartitionArg::Part(part) => return Ok(part),
            PartitionArg::Auto(of) => of,
        };
        let (part, why) = assigned(of, &|name| std::env::var(name).ok().filter(|value| !value.is_empty()))?;
        print_stderr(&format!("Part {part}: {why}\n"));
        Ok(part)
    }
}

/// Reads the job scheduler's environment variables to find which part of the work this process should run.
/// Also returns an explanation for the user.
fn assigned(
    of: Option<u64>,
    variable: &dyn Fn(&str) -> Option<String>,
) -> Result<(Partition, String), Refused> {
    let is_set = |name: &str| variable(name).is_some();
    let mut present: Vec<&Scheduler> = SCHEDULERS.iter().filter(|one| is_set(one.index)).collect();
    if present.is_empty() {
        present.extend(SCHEDULERS.iter().filter(|one| one.total.is_some_and(is_set)));
    }
    let scheduler = match present.as_slice() {
        [one] => *one,
        [] => {
            let names: Vec<&str> = SCHEDULERS.iter().map(|scheduler| scheduler.index).collect();
            let message = "`--partition auto` finds no scheduler that has assigned a part to this process";
            let help = format!("type `--partition K/N`, or set one of {}", names.join(", "));
            return Err(Refused::bad(message, help));
        }
        many => {
            let names: Vec<&str> = many.iter().map(|scheduler| scheduler.name).collect();
            let message = format!("`--partition auto` finds several schedulers: {}", names.join(", "));
            return Err(Refused::bad(message, "type `--partition K/N`"));
        }
    };
    scheduler.assigned(of, variable)
}

impl Scheduler {
    fn assigned(
        &self,
        of: Option<u64>,
        variable: &dyn Fn(&str) -> Option<String>,
    ) -> Result<(Partition, String), Refused> {
        let Scheduler { name, index, first, total } = self;
        let number = |name: &str| {
            let text = variable(name).ok_or_else(|| {
                let other = if name == *index { total.unwrap_or_default() } else { *index };
                Refused::bad(
                    format!("`{other}` is set, but `{name}` is not"),
                    "set both, or type `--partition K/N`",
                )
            })?;
            let wrong = |_| {
                Refused::bad(format!("`{name}` is `{text}`, which is not a number"), "type `--partition K/N`")
            };
            text.parse::<u64>().map_err(wrong)
        };
        let counted = total.map(number).transpose()?;
        let at = match (variable(index), counted) {
            // A job with a total of 1 may lack an index: GitLab sets none if the job is not parallel.
            (None, Some(1)) => *first,
            _ => number(index)?,
        };
        let of = match (of, counted) {
            (Some(of), Some(counted)) if of != counted => {
                let message =
                    format!("`--partition auto/{of}` contradicts {}={counted}", total.unwrap_or_default());
                return Err(Refused::bad(message, "type `--partition auto`"));
            }
            (None, None) => {
                let message = format!("{name} says that this is job {at}, but not of how many");
                let help = "type `--partition auto/N`, where N is the number of all parts";
                return Err(Refused::bad(message, help));
            }
            (Some(of), _) | (None, Some(of)) => of,
        };
        let last = first + of - 1;
        let part = (*first..=last).contains(&at).then(|| format!("{}/{of}", at - first + 1));
        let part = part.and_then(|part| part.parse().ok()).ok_or_else(|| {
            let message = format!("{index}={at} is not one of the {of} parts");
            Refused::bad(message, format!("number the jobs from {first} to {last}"))
        })?;
        Ok((part, format!("{name} started this process as job {at}, counting from {first}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Resolves a `--partition` argument with these environment variables. Returns the result, or the first
    /// line of the error.
    fn error_text(arg: &str, variables: &[(&str, &str)]) -> String {
        let Ok(PartitionArg::Auto(of)) = arg.parse() else { panic!("{arg}") };
        let variable = |name: &str| {
            variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
        };
        match assigned(of, &variable) {
            Ok((part, _)) => part.to_string(),
            Err(refused) => refused.to_string().lines().next().unwrap_or_default().to_owned(),
        }
    }

    #[test]
    fn each_scheduler_numbers_its_jobs_in_its_own_way() {
        for (arg, variables, part) in [
            ("auto/8", [("SLURM_ARRAY_TASK_ID", "8"), ("SLURM_ARRAY_TASK_COUNT", "1")].as_slice(), "8/8"),
            ("auto/8", &[("JOB_COMPLETION_INDEX", "0")], "1/8"),
            ("auto", &[("CI_NODE_INDEX", "1"), ("CI_NODE_TOTAL", "3")], "1/3"),
            ("auto", &[("CI_NODE_TOTAL", "1")], "1/1"),
            ("auto/8", &[("SLURM_ARRAY_TASK_ID", "2"), ("CI_NODE_TOTAL", "1")], "2/8"),
            ("auto", &[("CIRCLE_NODE_INDEX", "2"), ("CIRCLE_NODE_TOTAL", "3")], "3/3"),
            ("auto", &[("BUILDKITE_PARALLEL_JOB", "0"), ("BUILDKITE_PARALLEL_JOB_COUNT", "3")], "1/3"),
            ("auto/3", &[("FENCEPOST_JOB_INDEX", "1"), ("FENCEPOST_JOB_TOTAL", "3")], "2/3"),
        ] {
            assert_eq!(error_text(arg, variables), part, "{variables:?}");
        }
    }

    #[test]
    fn nothing_is_guessed() {
        for (arg, variables, error) in [
            ("auto", [].as_slice(), "finds no scheduler"),
            ("auto", &[("CI_NODE_INDEX", "1")], "`CI_NODE_INDEX` is set, but `CI_NODE_TOTAL` is not"),
            ("auto", &[("CI_NODE_TOTAL", "3")], "`CI_NODE_TOTAL` is set, but `CI_NODE_INDEX` is not"),
            ("auto", &[("CI_NODE_INDEX", "one"), ("CI_NODE_TOTAL", "3")], "`one`, which is not a number"),
            ("auto", &[("SLURM_ARRAY_TASK_ID", "3")], "job 3, but not of how many"),
            ("auto/8", &[("SLURM_ARRAY_TASK_ID", "0")], "SLURM_ARRAY_TASK_ID=0 is not one of the 8 parts"),
            ("auto/8", &[("JOB_COMPLETION_INDEX", "8")], "JOB_COMPLETION_INDEX=8 is not one of the 8 parts"),
            ("auto/8", &[("CI_NODE_INDEX", "1"), ("CI_NODE_TOTAL", "3")], "contradicts CI_NODE_TOTAL=3"),
            ("auto/8", &[("CI_NODE_INDEX", "1"), ("JOB_COMPLETION_INDEX", "1")], "several schedulers"),
        ] {
            let text = error_text(arg, variables);
            assert!(text.contains(error), "{variables:?}: {text}");
        }
        for wrong in ["automatic", "auto/", "auto/0", "auto/x", "1/auto"] {
            assert!(wrong.parse::<PartitionArg>().is_err(), "{wrong}");
        }
    }
}
