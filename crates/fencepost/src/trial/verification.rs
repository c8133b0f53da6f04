//! Verifies a user's lock in an ordinary Rust test.

use crate::exit_code;
use anstream::adapter::strip_str;
use fencepost_report::verify::{LockAnswer, text};
use fencepost_scenario::ExternalLock;
use fencepost_sim::{Runtime, SimSystem};
use fencepost_sweep::{Catalogue, Exit, Refused, StopFlag};
use fencepost_verify::{Effort, SearchLimits, Subject, Verifier};

/// Looks for bugs in your own lock without a scenario, as `fencepost verify --first` does. It writes no files.
///
/// ```
/// use fencepost::redis;
///
/// // Put your own lock in the place of `RedisLock`.
/// fencepost::verify("mine", redis::system(redis::RedisLock::new)).setting("ttl", "2s").effort(0.05).assert_held();
/// ```
///
/// # Panics
///
/// Panics if a built-in lock has this name.
pub fn verify(name: &str, system: impl SimSystem + 'static) -> VerifyTrial {
    let external = ExternalLock { name: name.to_owned(), lock: name.to_owned(), ..ExternalLock::default() };
    VerifyTrial { catalogue: fencepost_catalogue::catalogue().with(name, system), external, effort: 1.0 }
}

/// Your own lock, ready to be verified. Start with [`verify`].
#[must_use = "nothing is run before `assert_held` or `run` is called"]
pub struct VerifyTrial {
    catalogue: Catalogue,
    external: ExternalLock,
    effort: f64,
}

/// The results of a verification.
#[derive(Debug)]
#[non_exhaustive]
pub struct VerifyResult {
    /// The code with which `fencepost verify` would end.
    pub exit: Exit,
    /// The answer, followed by a scenario file for each broken promise. It has no colours.
    pub message: String,
}

impl VerifyTrial {
    /// Changes a setting of the lock. Values are written as in a scenario file: `"2s"`, `true`, `5`.
    pub fn setting(mut self, name: &str, value: impl ToString) -> VerifyTrial {
        self.external.settings.push((name.to_owned(), value.to_string()));
        self
    }

    /// Sets the check at the resource, such as `"token"`.
    pub fn gate(mut self, gate: &str) -> VerifyTrial {
        self.external.gate = Some(gate.to_owned());
        self
    }

    /// Sets the amount of work. The default is 1, which takes an optimised build 10 to 30 s on 2 cores.
    pub fn effort(self, effort: f64) -> VerifyTrial {
        VerifyTrial { effort, ..self }
    }

    /// Runs the search.
    ///
    /// # Panics
    ///
    /// Panics with the story if the lock breaks a promise, and with the reason if the answer is unclear.
    #[track_caller]
    pub fn assert_held(self) {
        match self.run() {
            Ok(result) => assert!(result.exit == Exit::AsExpected, "{}", result.message),
            Err(refused) => panic!("{refused}"),
        }
    }

    /// Runs the search and returns the results. Fails if a setting, the gate or the effort is wrong.
    pub fn run(self) -> Result<VerifyResult, Refused> {
        let effort =
            Effort::times(self.effort).map_err(|help| Refused::bad("the effort is out of range", help))?;
        let subject = Subject::of_external(&self.catalogue, &self.external)?;
        let result = search(&Verifier::new(&self.catalogue, &subject, Runtime::best()), effort);
        Ok(result.unwrap_or_else(|message| VerifyResult { exit: Exit::Internal, message }))
    }
}

fn search(verifier: &Verifier<'_>, effort: Effort) -> Result<VerifyResult, String> {
    let limits = SearchLimits { effort: Some(effort), partition: None, jobs: None };
    let tally = verifier.search(limits, &|tally, _| tally.first.is_some())?;
    let stop = StopFlag::new();
    let answer = LockAnswer::of(
        verifier.subject,
        &tally,
        &verifier.broken_promises(&tally, &stop)?,
        &verifier.limits(&tally, &stop),
    );
    let mut message = strip_str(&text(&answer)).to_string();
    message.extend(
        answer.broken.iter().map(|it| {
            format!("\nTo keep this run, save it in `scenarios/regressions`:\n\n{}", it.regression)
        }),
    );
    Ok(VerifyResult { exit: exit_code::of_lock(&answer), message })
}
