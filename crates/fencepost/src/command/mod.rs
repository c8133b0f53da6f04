//! The commands of the program, one file for each.

mod advise;
mod check;
mod compare;
mod completions;
mod detection;
mod explain;
mod explore;
mod list;
mod man;
mod margin;
mod merge;
pub(crate) mod monitoring;
mod necessary;
mod new;
mod outcome;
mod prune;
mod remedies;
mod replay;
mod report;
mod run;
mod schema;
mod shrink;
mod survey;
mod try_program;
mod worker;

pub(crate) use advise::{AdviseArgs, advise};
pub(crate) use check::{CheckArgs, check};
pub(crate) use compare::{CompareArgs, compare};
pub(crate) use completions::completions;
pub(crate) use detection::{DetectionArgs, detection};
pub(crate) use explain::explain;
pub(crate) use explore::{ExploreArgs, explore};
pub(crate) use list::list;
pub(crate) use man::man;
pub(crate) use margin::{MarginArgs, margin};
pub(crate) use merge::merge;
pub(crate) use necessary::{NecessaryArgs, necessary};
pub(crate) use new::new;
pub(crate) use prune::prune;
pub(crate) use remedies::{RemediesArgs, remedies};
pub(crate) use replay::{lost, replay};
pub(crate) use report::report;
pub(crate) use run::run;
pub(crate) use schema::schema;
pub(crate) use shrink::shrink;
pub(crate) use survey::{SurveyArgs, survey};
pub(crate) use try_program::{TryArgs, try_program};
pub(crate) use worker::worker;

use crate::output::{colours_on_stderr, print_stderr};
use fencepost_explore::{Catalogue, Exit, Refused, ReplayError, SCENARIO_FOLDER, ScenarioIndex};
use fencepost_scenario::Scenario;
use std::path::Path;

/// The exit code of a command, or the error that stopped it.
pub(crate) type Outcome = Result<Exit, ReplayError>;

/// Explains why a command was refused, and returns the exit code.
fn report_refusal(refused: &Refused) -> Exit {
    print_stderr(&refused.render(colours_on_stderr()));
    refused.exit()
}

/// Explains why a case could not be run, and returns the exit code.
pub(crate) fn report_error(error: &ReplayError) -> Exit {
    match error {
        ReplayError::Refused(refused) => report_refusal(refused),
        ReplayError::Internal(message) => {
            print_stderr(&format!("error: a bug in fencepost; please report it\n  {message}\n"));
            Exit::Internal
        }
    }
}

/// Prints a note if a scenario file replaces a different built-in scenario with the same id.
fn tell_what_is_hidden(index: &ScenarioIndex, scenario: &Scenario) {
    if index.hides_built_in(&scenario.path) {
        let Scenario { id, path, .. } = scenario;
        print_stderr(&format!("note: `{path}` replaces the built-in scenario `{id}`\n"));
    }
}

/// Finds the scenarios in the current folder and the built-in ones.
fn index(catalogue: &Catalogue) -> Result<ScenarioIndex, Refused> {
    ScenarioIndex::open(catalogue, Path::new(SCENARIO_FOLDER)).map_err(|error| Refused::Bad {
        message: format!("the folder `{SCENARIO_FOLDER}` cannot be read: {error}"),
        help: "check its permissions".to_owned(),
    })
}
