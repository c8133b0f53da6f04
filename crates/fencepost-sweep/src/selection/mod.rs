//! Turns the user's names, globs and filters into the scenarios and variants to run.

pub mod external_locks;
mod lock_filter;
#[doc(hidden)]
pub mod named_locks;
#[doc(hidden)]
pub mod origin;
pub(crate) mod scenario_index;

use crate::catalogue::{COMPARISON, PATTERNS};
use crate::selection::scenario_index::{SCENARIO_FOLDER, is_in_folder, scenario_files_in};
use crate::{Catalogue, FatalRun, Refused, ScenarioIndex, ScenarioSource};
use fencepost_model::lock_name;
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_model::shell::quoted;
use fencepost_scenario::{Scenario, Variant, Vocabulary};
use std::path::Path;
use wildmatch::WildMatch;

/// The suites that run if the user names none.
pub const SUITES: [&str; 3] = [REGRESSIONS, "smoke", "classics"];
/// The folder of scenarios that once failed. They run before all others.
pub const REGRESSIONS: &str = "regressions";

/// The scenarios that the user asks to run, and the filters on them.
#[derive(Clone, Debug, Default)]
pub struct RunRequest {
    /// Files, folders, scenario ids, `scenario/variant`, or globs of these; empty for [`SUITES`].
    pub what: Vec<String>,
    /// Only these locks: names or globs of locks, or names of variants, with commas between them.
    pub lock: Option<String>,
    /// Only scenarios whose id matches this glob.
    pub scenario: Option<String>,
}

impl RunRequest {
    /// Requests these scenarios, without a filter.
    pub fn of(what: &[&str]) -> RunRequest {
        RunRequest { what: what.iter().map(|word| (*word).to_owned()).collect(), ..RunRequest::default() }
    }
}

/// The scenarios and variants to run, in the order in which tables show them.
#[derive(Clone, Default)]
pub struct Selection {
    /// The selected scenarios, each with at least one variant.
    pub scenarios: Vec<SelectedScenario>,
    /// Runs known to hang or end the process. They are reported, and later seeds of the same variant are
    /// skipped.
    pub fatal_runs: Vec<FatalRun>,
}

/// A scenario with the variants that were selected from it.
#[derive(Clone)]
pub struct SelectedScenario {
    pub scenario: Scenario,
    /// Indices into [`Scenario::variants`].
    pub variants: Vec<usize>,
    /// The scenario's name on the command line: its id, or its path if it cannot be found by id.
    pub called: String,
}

impl SelectedScenario {
    pub fn variants(&self) -> impl Iterator<Item = &Variant> {
        self.variants.iter().map(|index| &self.scenario.variants[*index])
    }
}

/// A scenario file that the user selected, and which of its variants to run (`None` for all).
struct Pick {
    source: ScenarioSource,
    variants: Option<Vec<String>>,
}

impl Selection {
    pub fn resolve(
        catalogue: &Catalogue,
        index: &ScenarioIndex,
        request: &RunRequest,
    ) -> Result<Selection, Refused> {
        let mut selection = Selection::unfiltered(catalogue, index, request)?;
        let may_join = |lock: &str| catalogue.is_real(lock);
        lock_filter::add_guests(catalogue, &mut selection, request.lock.as_deref(), may_join);
        selection.filtered(catalogue, request)
    }

    /// Like [`resolve`](Selection::resolve), but a selected lock that no scenario names joins them all, with and without
    /// fencing.
    pub fn for_grid(
        catalogue: &Catalogue,
        index: &ScenarioIndex,
        request: &RunRequest,
    ) -> Result<Selection, Refused> {
        let mut selection = Selection::unfiltered(catalogue, index, request)?;
        lock_filter::add_guests(catalogue, &mut selection, request.lock.as_deref(), |_| true);
        selection.filtered(catalogue, request)
    }

    fn unfiltered(
        catalogue: &Catalogue,
        index: &ScenarioIndex,
        request: &RunRequest,
    ) -> Result<Selection, Refused> {
        let is_id = |id: &str| index.sources().iter().any(|source| source.id == id);
        let mut picks = picks(index, request)?;
        picks.sort_by_key(|pick| !is_in_folder(&pick.source.path, REGRESSIONS));
        if let Some(glob) = request.scenario.as_deref() {
            if !is_glob(glob) && !is_id(glob) {
                return Err(index.unknown(glob, LIST_HELP));
            }
            picks.retain(|pick| matches_glob(glob, &pick.source.id));
        }
        check_unique_ids(&picks)?;
        let scenarios = read_all(catalogue, index, &picks, request.lock.is_some())?;
        Ok(Selection { scenarios, fatal_runs: Vec::new() })
    }

    fn filtered(mut self, catalogue: &Catalogue, request: &RunRequest) -> Result<Selection, Refused> {
        if let Some(list) = &request.lock
            && let Some(absent) = lock_filter::keep(catalogue, &mut self, list)?
        {
            return Err(nothing_selected(&RunRequest { lock: Some(absent.to_owned()), ..request.clone() }));
        }
        self.scenarios.retain(|chosen| !chosen.variants.is_empty());
        if self.scenarios.is_empty() { Err(nothing_selected(request)) } else { Ok(self) }
    }

    /// Replaces the expected violations of all scenarios: each may occur, none has to, and no job has to finish. A violation inside the
    /// claims stays unexpected, and so does failing code.
    pub fn expect_nothing(&mut self, catalogue: &Catalogue) {
        for Scenario { variants, expect, .. } in self.scenarios.iter_mut().map(|chosen| &mut chosen.scenario)
        {
            let allowed = |variant: &Variant| {
                let mut properties = catalogue.properties();
                properties.retain(|property| *property != WELL_BEHAVED || variant.is_planted());
                (variant.name.clone(), properties)
            };
            expect.may_break = variants.iter().map(allowed).collect();
            expect.broken.clear();
            expect.allows_no_job = true;
        }
    }

    /// Every selected variant with its scenario.
    pub fn variants(&self) -> impl Iterator<Item = (&Scenario, &Variant)> {
        self.scenarios.iter().flat_map(|chosen| chosen.variants().map(|variant| (&chosen.scenario, variant)))
    }
}

/// Whether a word contains a wildcard: `*` for any number of characters, `?` for one.
pub(crate) fn is_glob(word: &str) -> bool {
    word.contains(['*', '?'])
}

pub(crate) fn matches_glob(glob: &str, text: &str) -> bool {
    WildMatch::new(glob).matches(text)
}

pub(crate) const LIST_HELP: &str = "`fencepost list` shows what there is";

fn nothing_selected(request: &RunRequest) -> Refused {
    let mut asked: Vec<String> = request.what.iter().map(|word| format!("`{word}`")).collect();
    asked.extend(request.scenario.iter().map(|glob| format!("`--scenario {glob}`")));
    asked.extend(request.lock.iter().map(|glob| format!("`--lock {glob}`")));
    Refused::Nothing { asked: if asked.is_empty() { "this".to_owned() } else { asked.join(" with ") } }
}

fn picks(index: &ScenarioIndex, request: &RunRequest) -> Result<Vec<Pick>, Refused> {
    let mut picks: Vec<Pick> = Vec::new();
    let suites: Vec<String> = SUITES.iter().map(|suite| (*suite).to_owned()).collect();
    let words = if request.what.is_empty() { &suites } else { &request.what };
    for word in words {
        let found = if request.what.is_empty() { named(index, word) } else { find(index, word)? };
        for pick in found {
            match picks.iter_mut().find(|other| other.source.path == pick.source.path) {
                Some(other) => {
                    other.variants = other.variants.take().zip(pick.variants).map(|(a, b)| [a, b].concat())
                }
                None => picks.push(pick),
            }
        }
    }
    let ids: Vec<String> =
        picks.iter().filter(|it| !index.is_hidden(&it.source)).map(|it| it.source.id.clone()).collect();
    picks.retain(|pick| !(index.is_hidden(&pick.source) && ids.contains(&pick.source.id)));
    Ok(picks)
}

/// Finds the scenarios for one command-line argument. Looks on disk first if it resembles a path.
fn find(index: &ScenarioIndex, word: &str) -> Result<Vec<Pick>, Refused> {
    let word = word.trim_end_matches('/');
    let is_path = word.contains(['/', '\\']) || word.ends_with(".toml") || word == "." || word == "..";
    if is_path && let Some(found) = on_disk(Path::new(word))? {
        return Ok(found);
    }
    let found = if is_glob(word) { matching(index, word) } else { named(index, word) };
    if !found.is_empty() || is_glob(word) {
        return Ok(found);
    }
    if let Some((case, _)) = word.split_once('@') {
        let help = format!(
            "`fencepost replay {}` shows this one run, `fencepost run {}` runs all of them",
            quoted(word),
            quoted(case)
        );
        return Err(Refused::bad(format!("`{word}` is one run"), help));
    }
    if let Some((id, variant)) = word.rsplit_once('/')
        && let Some(source) = source_of(index, id)
    {
        return Ok(vec![Pick { source, variants: Some(vec![variant.to_owned()]) }]);
    }
    if !is_path && let Some(found) = on_disk(Path::new(word))? {
        return Ok(found);
    }
    if let Some(source) = source_of(index, word) {
        return Ok(vec![Pick { source, variants: None }]);
    }
    let ids = index.sources().iter().map(|source| source.id.as_str());
    let names: Vec<&str> = index.folders().into_iter().chain(ids).collect();
    let noun = if is_path { "scenario, file or folder" } else { "scenario" };
    Err(Refused::no_such(noun, word, names, LIST_HELP))
}

fn on_disk(path: &Path) -> Result<Option<Vec<Pick>>, Refused> {
    let whole = |source| Pick { source, variants: None };
    if path.is_file() {
        return Ok(Some(vec![whole(ScenarioSource::file(path))]));
    }
    if !path.is_dir() {
        return Ok(None);
    }
    let sources = scenario_files_in(path)?;
    if sources.is_empty() {
        return Err(Refused::bad(
            format!("`{}` holds no scenario", path.display()),
            "scenarios end in `.toml`",
        ));
    }
    Ok(Some(sources.into_iter().map(whole).collect()))
}

/// Looks up `word` in the scenario index, as a folder, a scenario id or a file path. Returns all matches.
fn named(index: &ScenarioIndex, word: &str) -> Vec<Pick> {
    let word = without_root(word);
    let inside = |folder: &str| {
        folder == word || (word, folder) == (COMPARISON, PATTERNS) || folder.starts_with(&format!("{word}/"))
    };
    let sources = index.sources().iter().filter(|source| inside(&source.folder) || is_called(source, word));
    sources.map(|source| Pick { source: source.clone(), variants: None }).collect()
}

/// Removes `scenarios/` from the beginning of a path.
fn without_root(path: &str) -> &str {
    path.strip_prefix(SCENARIO_FOLDER).and_then(|rest| rest.strip_prefix('/')).unwrap_or(path)
}

fn is_called(source: &ScenarioSource, word: &str) -> bool {
    let word = word.strip_suffix(".toml").unwrap_or(word);
    source.id == word || (word.contains('/') && format!("{}/{}", source.folder, source.id) == word)
}

/// Finds a scenario by its id or by the path of its file; `None` if there is neither.
pub fn source_of(index: &ScenarioIndex, word: &str) -> Option<ScenarioSource> {
    let path = Path::new(word);
    if word.ends_with(".toml") && path.is_file() {
        return Some(ScenarioSource::file(path));
    }
    index.sources().iter().find(|source| is_called(source, word)).cloned()
}

fn matching(index: &ScenarioIndex, glob: &str) -> Vec<Pick> {
    let glob = without_root(glob.strip_suffix(".toml").unwrap_or(glob));
    let fit = |source: &&ScenarioSource| {
        let whole = format!("{}/{}", source.folder, source.id);
        matches_glob(glob, &source.id) || matches_glob(glob, &source.folder) || matches_glob(glob, &whole)
    };
    index.sources().iter().filter(fit).map(|source| Pick { source: source.clone(), variants: None }).collect()
}

/// Fails if two selected files have the same stem, because case ids begin with it.
fn check_unique_ids(picks: &[Pick]) -> Result<(), Refused> {
    for (index, pick) in picks.iter().enumerate() {
        if let Some(other) = picks[..index].iter().find(|other| other.source.id == pick.source.id) {
            let message = format!("`{}` and `{}` have one id", other.source.path, pick.source.path);
            return Err(Refused::bad(
                message,
                "a scenario's id is its file stem: give one of them another name",
            ));
        }
    }
    Ok(())
}

/// Parses all selected scenario files, and reports the errors in all of them together.
///
/// `by_lock` means that the user filtered by lock name. Locks added by the user are then selected too.
fn read_all(
    catalogue: &Catalogue,
    index: &ScenarioIndex,
    picks: &[Pick],
    by_lock: bool,
) -> Result<Vec<SelectedScenario>, Refused> {
    let vocabulary = catalogue.vocabulary();
    let (mut chosen, mut diagnostics) = (Vec::new(), Vec::new());
    for pick in picks {
        match read(catalogue, &pick.source, &vocabulary) {
            Ok(scenario) => {
                let is_indexed = index.sources().iter().any(|source| source.path == pick.source.path);
                let called = match &pick.source {
                    source if index.is_hidden(source) => format!("{}/{}", source.folder, source.id),
                    source => if is_indexed { &source.id } else { &source.path }.clone(),
                };
                let with_external_locks = by_lock || external_locks::compares_locks(&pick.source.path);
                let scenario = external_locks::with_guests(
                    catalogue,
                    scenario,
                    pick.variants.as_deref().unwrap_or_default(),
                );
                let variants = variants_of(catalogue, &scenario, pick, with_external_locks)?;
                chosen.push(SelectedScenario { scenario, variants, called });
            }
            Err(Refused::Diagnostics(found)) => diagnostics.extend(found),
            Err(other) => return Err(other),
        }
    }
    if diagnostics.is_empty() { Ok(chosen) } else { Err(Refused::Diagnostics(diagnostics)) }
}

/// Parses a scenario file, and adds variants for the locks that the user has added to the catalogue.
pub fn read(
    catalogue: &Catalogue,
    source: &ScenarioSource,
    vocabulary: &Vocabulary,
) -> Result<Scenario, Refused> {
    let scenario = match catalogue.has_own_locks() && catalogue.is_shipped_text(&source.read()?) {
        // A user's lock may have the name of one of its variants.
        true => {
            let mut shipped = vocabulary.clone();
            shipped.systems.retain(|lock| catalogue.is_shipped(lock.name));
            source.parse(&shipped)?
        }
        false => source.parse(vocabulary)?,
    };
    Ok(external_locks::add_external_locks(catalogue, scenario, vocabulary))
}

fn variants_of(
    catalogue: &Catalogue,
    scenario: &Scenario,
    pick: &Pick,
    with_external_locks: bool,
) -> Result<Vec<usize>, Refused> {
    let own = scenario.own_variants().len();
    let Some(names) = &pick.variants else {
        let is_wanted = |index: &usize| {
            let name = &scenario.variants[*index].name;
            *index < own || with_external_locks && catalogue.external_locks().any(|external| external == name)
        };
        return Ok((0..scenario.variants.len()).filter(is_wanted).collect());
    };
    let mut indices =
        names.iter().map(|name| variant_index(scenario, name)).collect::<Result<Vec<usize>, _>>()?;
    indices.sort_unstable();
    indices.dedup();
    Ok(indices)
}

/// The index of a variant in [`Scenario::variants`].
pub fn variant_index(scenario: &Scenario, name: &str) -> Result<usize, Refused> {
    let position = |name: &str| scenario.variants.iter().position(|variant| variant.name == name);
    position(name).or_else(|| position(lock_name::stored(name))).ok_or_else(|| {
        let names: Vec<&str> = scenario.variants.iter().map(|variant| variant.name.as_str()).collect();
        let otherwise = format!("the variants of `{}` are: {}", scenario.id, names.join(", "));
        Refused::no_such("variant", name, names, &otherwise)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Exit, testing};

    fn select(what: &[&str], lock: Option<&str>, scenario: Option<&str>) -> Result<Vec<String>, Refused> {
        testing::selected(&testing::catalogue(), what, lock, scenario)
    }

    #[test]
    fn the_default_selection_is_the_shipped_suites() {
        let all = ["steady/left", "steady/right", "pause/stub", "long-pause/stub"];
        assert_eq!(select(&[], None, None).unwrap(), all);
    }

    #[test]
    fn a_scenario_has_many_names() {
        for what in
            ["pause", "classics/pause", "classics/pause.toml", "scenarios/classics/pause.toml", "pause/stub"]
        {
            assert_eq!(select(&[what], None, None).unwrap(), ["pause/stub"], "{what}");
        }
        for what in ["classics", "classics/", "scenarios/classics", "classics/*", "*pause"] {
            assert_eq!(select(&[what], None, None).unwrap(), ["pause/stub", "long-pause/stub"], "{what}");
        }
    }

    #[test]
    fn what_is_named_twice_runs_once() {
        assert_eq!(select(&["pause", "classics"], None, None).unwrap(), ["pause/stub", "long-pause/stub"]);
        assert_eq!(
            select(&["steady/right", "steady/left"], None, None).unwrap(),
            ["steady/left", "steady/right"]
        );
    }

    #[test]
    fn filters_leave_what_fits() {
        assert_eq!(select(&[], Some("oth*"), None).unwrap(), ["steady/right"]);
        assert_eq!(select(&[], Some("stub"), Some("s*")).unwrap(), ["steady/left"]);
    }

    #[test]
    fn a_glob_that_selects_nothing_is_no_mistake_but_a_name_is() {
        for (what, lock, scenario, exit) in [
            (vec!["zoo*"], None, None, Exit::NothingSelected),
            (vec![], Some("zoo*"), None, Exit::NothingSelected),
            (vec!["pause"], Some("other"), None, Exit::NothingSelected),
            (vec!["pause"], None, Some("steady"), Exit::NothingSelected),
            (vec!["zoo"], None, None, Exit::Usage),
            (vec![], Some("zoo"), None, Exit::Usage),
            (vec![], None, Some("zoo"), Exit::Usage),
            (vec!["steady/middle"], None, None, Exit::Usage),
        ] {
            let refused = select(&what, lock, scenario).expect_err("the selection is refused");
            assert_eq!(refused.exit(), exit, "{what:?} {lock:?} {scenario:?}: {refused}");
        }
    }

    #[test]
    fn a_typo_gets_a_suggestion() {
        let text_of = |what: &str| select(&[what], None, None).expect_err("it does not exist").to_string();
        assert_eq!(text_of("paus"), "error: no scenario is called `paus`\n  help: did you mean `pause`?");
        assert_eq!(
            text_of("steady/rigth"),
            "error: no variant is called `rigth`\n  help: did you mean `right`?"
        );
        assert!(
            text_of("pause/stub@3").contains("fencepost replay pause/stub@3"),
            "{}",
            text_of("pause/stub@3")
        );
    }
}
