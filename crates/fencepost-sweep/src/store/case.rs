//! Case folders. Each holds the first run of a sweep that showed a kind of violation, with everything needed
//! to examine it.

use super::files::{CaseHead, STORE_FORMAT, StoredViolation, case_folder};
use super::read::{CASE_FILE, CASES, case_head};
use super::searches::STORIES;
use super::write::{Store, json};
use crate::{Harm, Refused, Replayed, Story};
use fencepost_check::Rules;
use fencepost_check::export;
use fencepost_model::Descriptor;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The file with the plan of a case, which is all that is needed to run it.
pub const PLAN_FILE: &str = "plan.json";
pub const SCENARIO_FILE: &str = "scenario.toml";
/// The file with the history of the run, in the format of `fencepost check`.
pub const HISTORY_FILE: &str = "history.jsonl";
/// The file with an SVG timeline of the run.
pub const LANES_FILE: &str = "lanes.svg";
/// The file with the run's picture and its story in words, as a part of an HTML page.
pub const STORY_FILE: &str = "story.html";

impl Store {
    /// Stores a run, with its history and story if it was recorded. `case.json` comes last, and marks it as complete.
    pub(crate) fn store_case(&self, replayed: &Replayed, descriptor: &Descriptor) -> Result<(), Refused> {
        let case = &replayed.plan.case;
        let name = case_folder(&case.scenario, &case.variant, case.seed);
        self.store_folder(CASES, &name, self.files(replayed, descriptor))
    }

    /// Stores a run of the grid's search. `story` is `None` for the worst violation of a variant.
    #[doc(hidden)]
    pub fn store_story(
        &self,
        replayed: &Replayed,
        descriptor: &Descriptor,
        story: Option<Story>,
    ) -> Result<(), Refused> {
        let case = &replayed.plan.case;
        let name = story_name(&case.scenario, &case.variant, story);
        self.store_folder(STORIES, &name, self.files(replayed, descriptor))
    }

    fn store_folder(&self, parent: &str, name: &str, files: Vec<(&str, Vec<u8>)>) -> Result<(), Refused> {
        self.check_owner()?;
        let case = Path::new(parent).join(name);
        files.iter().try_for_each(|(file, bytes)| self.folder().add(case.join(file), bytes))
    }

    fn files(&self, replayed: &Replayed, descriptor: &Descriptor) -> Vec<(&'static str, Vec<u8>)> {
        let Replayed { plan, result, scenario, .. } = replayed;
        let rules = Arc::new(Rules::of(descriptor, plan));
        let scenario = scenario.as_ref().expect("a sweep draws plans from scenarios");
        let mut shows = Vec::new();
        for report in &result.judgement.properties {
            let stored = |one| StoredViolation::of(report.property, one, &result.roster, &*self.renderer);
            shows.extend(report.verdict.violations().iter().map(stored));
        }
        let head = CaseHead {
            format: STORE_FORMAT,
            scenario: plan.case.scenario.clone(),
            variant: plan.case.variant.clone(),
            seed: plan.case.seed,
            digest: result.digest,
            path: scenario.path.clone(),
            shows,
        };
        let mut files = vec![(PLAN_FILE, json(plan)), (SCENARIO_FILE, scenario.text().as_bytes().to_vec())];
        if !result.history.is_empty() || result.events == 0 {
            files.extend([
                (HISTORY_FILE, export::lines(&result.roster, &rules, &result.history).into_bytes()),
                (LANES_FILE, self.renderer.lanes(replayed).into_bytes()),
                (STORY_FILE, self.renderer.story(replayed).into_bytes()),
            ]);
        }
        files.push((CASE_FILE, json(&head)));
        files
    }
}

/// The name of a story's folder. `story` is `None` for the worst violation of the variant.
#[doc(hidden)]
pub fn story_name(scenario: &str, variant: &str, story: Option<Story>) -> String {
    let ending = story.map(|story| format!("@{}", story.word())).unwrap_or_default();
    format!("{scenario}.{variant}{ending}")
}

/// The case folder of a story in the stored run `dir`; `None` if that has not stored it.
#[doc(hidden)]
pub fn story_folder(dir: &Path, scenario: &str, variant: &str, story: Story) -> Option<PathBuf> {
    let [own, worst] =
        [Some(story), None].map(|it| dir.join(STORIES).join(story_name(scenario, variant, it)));
    if is_case(&own) {
        return Some(own);
    }
    let shown = case_head(&worst).ok()?.shows;
    let worst_harm = shown.iter().map(|it| Harm::of_property(&it.property)).min()?;
    (Story::Harm(worst_harm) == story).then_some(worst)
}

pub fn is_case(folder: &Path) -> bool {
    folder.join(CASE_FILE).is_file()
}
