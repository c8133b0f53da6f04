//! Tests of report pages, with synthetic runs.

use super::cost::{CountedFrom, Crashes, RecoveryTimes};
use super::loaded_run::RunMeasurements;
use super::{DataSheets, LoadedRun, decision};
use fencepost_check::measure::{Death, GrantTaken, Measures, Recovery, TimeShares, Victim, Window};
use fencepost_explore::grid::{Grid, Harm, LockTotal, RunHarms};
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT};
use fencepost_model::{
    Assumption, Commit, Exceeded, Instant, Quantity, SettingValue, Settings, Span, Standing, property_name,
};
use fencepost_sweep::Seeds;
use fencepost_sweep::store::{
    Head, RowCounter, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredFault, StoredProperty,
    StoredRequest, StoredRun, StoredSearch, StoredViolation, is_safety,
};

const SCENARIOS: [&str; 4] = ["calm", "<script>alert(1)</script>", "dies", "one-pause"];
const VARIANTS: [&str; 3] = ["plain", "\"><b onload='x'>gated", "none|`less`"];

/// The properties that a pause violates in a synthetic variant. Variant 1 checks tokens, so it takes no
/// damage.
fn broken_by_a_pause(index: usize) -> &'static [&'static str] {
    if index == 1 { &[EXCLUSIVE_BELIEF] } else { &[EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT] }
}

fn head() -> Head {
    let scenario = |id: &&str| ScenarioHead {
        cure: String::new(),
        id: (*id).to_owned(),
        title: format!("title of {id}"),
        about: format!("about {id} & more"),
        path: format!("scenarios/{id}.toml"),
        called: (*id).to_owned(),
        digest: 7,
        seeds: 8,
        ..ScenarioHead::default()
    };
    let row = |(scenario, index): (&&str, usize)| {
        let may_break = if *scenario == "calm" { &[] } else { broken_by_a_pause(index) };
        let mut settings = Settings::default();
        settings.set("ttl", SettingValue::Span(Span::from_secs(2)));
        settings.set("number", SettingValue::Number(index as u64));
        RowHead {
            question: None,
            design: None,
            scenario: (*scenario).to_owned(),
            variant: VARIANTS[index].to_owned(),
            lock: format!("lock-{index}"),
            settings,
            defects: Vec::new(),
            gate: if index == 1 { "token" } else { "none" }.to_owned(),
            commit: Commit::AtOnce,
            provider: None,
            use_case: None,
            unused: Vec::new(),
            job: None,
            seeds: Seeds::first(8),
            properties: property_name::PROPERTIES.iter().map(|(name, _)| (*name).to_owned()).collect(),
            expect: StoredExpect {
                broken: Vec::new(),
                may_break: may_break.iter().map(|name| (*name).to_owned()).collect(),
                ..StoredExpect::default()
            },
        }
    };
    let places =
        SCENARIOS.iter().flat_map(|scenario| (0..VARIANTS.len()).map(move |index| (scenario, index)));
    Head {
        format: STORE_FORMAT,
        version: "0.0.0".to_owned(),
        runtime: "bare".to_owned(),
        started: "2026-11-20T09:12:44Z".to_owned(),
        asked: StoredRequest { what: vec!["mine".to_owned()], ..StoredRequest::default() },
        partition: None,
        scenarios: SCENARIOS.iter().map(scenario).collect(),
        rows: places.map(row).collect(),
        finished: None,
    }
}

fn violation(property: &str) -> StoredViolation {
    let exceeded = Exceeded {
        assumption: Assumption::BoundedPause,
        measured: Quantity::Span(Span::from_secs(1)),
        limit: Quantity::Span(Span::ZERO),
        by: "c1".to_owned(),
    };
    StoredViolation {
        property: property.to_owned(),
        standing: Standing::Outside(vec![exceeded]),
        at: Instant(1),
        event: 1,
        lasted: None,
        sentence: "owner <i>c1</i> & another".to_owned(),
        excuse: "outside its assumptions: bounded pause".to_owned(),
    }
}

/// A run with a kill or a pause, depending on the scenario, and with violations on odd seeds.
fn run(scenario: &str, index: usize, seed: u64) -> StoredRun {
    let (cost, calm) = (index as u64 + 1, scenario == "calm");
    let fault = match scenario {
        "calm" => None,
        "dies" => Some("kill"),
        _ => Some("pause"),
    };
    let grant = |n: u64| GrantTaken {
        at_us: 100_000 * n,
        took_us: 1_000 * cost * (n + seed + 1),
        owner: (n % 3) as u32,
        under_fault: !calm && n.is_multiple_of(2),
    };
    let window = |word: &str| Window {
        fault: 0,
        word: word.to_owned(),
        target: "redis".to_owned(),
        from_us: 2_000_000,
        until_us: 3_000_000 + 400_000 * seed,
    };
    let died =
        Recovery { at_us: 2_000_000, death: Death::Kill, of: Victim::Server, took_us: Some(900_000 / cost) };
    let broken = if fault == Some("pause") && seed % 2 == 1 { broken_by_a_pause(index) } else { &[] };
    let fired = |word: &str| StoredFault { word: word.to_owned(), fired: 1, ..StoredFault::default() };
    let measures = Measures {
        until_us: 12_000_000,
        owners: 3,
        grants: (0..100).map(grant).collect(),
        recoveries: if fault == Some("kill") { vec![died] } else { Vec::new() },
        time: TimeShares { held_us: 6, free_us: 3, blocked_us: 3 },
        belief_overlaps_us: if broken.is_empty() { Vec::new() } else { vec![400_000] },
        messages: 800 * cost,
        syncs: 200,
        windows: fault.map(window).into_iter().collect(),
        ..Measures::default()
    };
    StoredRun {
        scenario: scenario.to_owned(),
        variant: VARIANTS[index].to_owned(),
        seed,
        messages: 800 * cost,
        seen: vec!["contention".to_owned()],
        broken: broken.iter().copied().map(violation).collect(),
        faults: fault.map(fired).into_iter().collect(),
        measures: Some(measures),
        ..StoredRun::default()
    }
}

fn loaded() -> LoadedRun {
    loaded_with(&SCENARIOS, &[0, 1, 2], true)
}

/// A stored run of these scenarios and variants. If `is_searched`, a search has found nothing more in any of them.
fn loaded_with(scenarios: &[&str], variants: &[usize], is_searched: bool) -> LoadedRun {
    let mut head = head();
    head.scenarios.retain(|scenario| scenarios.contains(&&*scenario.id));
    head.rows.retain(|row| {
        scenarios.contains(&&*row.scenario) && variants.iter().any(|it| VARIANTS[*it] == row.variant)
    });
    let mut counted = RowCounter::new(&head);
    let (mut measured, mut harms) =
        (vec![Vec::new(); head.rows.len()], vec![RunHarms::default(); head.rows.len()]);
    for (scenario, index) in
        scenarios.iter().flat_map(|scenario| variants.iter().map(move |index| (scenario, *index)))
    {
        for run in (0..8).map(|seed| run(scenario, index, seed)) {
            let row = counted.add(&run).expect("the run belongs to a row of the sweep");
            measured[row].extend(RunMeasurements::of(&run));
            harms[row].add(&run);
        }
        let mut search = StoredSearch::default();
        (search.scenario, search.variant, search.runs) =
            ((*scenario).to_owned(), VARIANTS[index].to_owned(), 100);
        counted.add_searches(is_searched.then_some(search).into_iter().collect());
    }
    let rows = counted.finish(false);
    let grid = Grid::of(&head, &rows, harms);
    LoadedRun {
        old_answers: Vec::new(),
        crowds: Vec::new(),
        answer: None,
        head,
        rows,
        missing: Vec::new(),
        torn: false,
        measured,
        cases: Vec::new(),
        stories: Vec::new(),
        grid,
    }
}

fn page(loaded: &LoadedRun, against: Option<&LoadedRun>) -> String {
    super::page(loaded, &DataSheets::default(), against)
}

fn summary(loaded: &LoadedRun, against: Option<&LoadedRun>) -> String {
    super::summary(loaded, &DataSheets::default(), against)
}

fn whole_page() -> String {
    page(&loaded(), Some(&loaded()))
}

/// Markup in names is escaped, so that a browser does not run it.
#[test]
fn names_with_markup_are_text() {
    let page = whole_page();
    assert!(
        !page.contains("<script") && !page.contains("<b onload") && !page.contains("<i>c1"),
        "a name was not escaped"
    );
    assert!(page.contains("&lt;script&gt;alert(1)&lt;/script&gt;"));
    assert!(page.contains("Owner &lt;i&gt;c1&lt;/i&gt; &amp; another"));
    let short = summary(&loaded(), None);
    let is_code = |line: &&str| line.starts_with("- `") && line.ends_with('`');
    let is_inert = |line: &str| !line.contains("<script") && !line.contains("| none|");
    assert!(short.lines().filter(|line| !is_code(line)).all(is_inert), "{short}");
}

#[test]
fn the_same_run_gives_the_same_page() {
    assert!(whole_page() == whole_page());
}

/// The page needs no network and no script.
#[test]
fn the_page_is_self_contained() {
    let page = whole_page();
    for outside in ["http://", "https://", "src=", "@import", "<link rel=\"stylesheet\""] {
        assert!(!page.contains(outside), "{outside}");
    }
    // Every `url(…)` points into the page itself.
    assert_eq!(page.matches("url(").count(), page.matches("url(#").count());
}

#[test]
fn every_section_is_there_and_every_link_leads_somewhere() {
    let page = whole_page();
    let without_data = ["edge", "questions", "floors", "crowds", "detection"];
    for (anchor, _) in super::sections().filter(|(anchor, _)| !without_data.contains(anchor)) {
        assert!(page.contains(&format!("<div id=\"{anchor}\">")), "{anchor}");
    }
    let links = page.split("href=\"#").skip(1).filter_map(|rest| rest.split('"').next());
    for link in links {
        assert!(page.contains(&format!("id=\"{link}\"")), "{link} leads nowhere");
    }
}

#[test]
fn the_results_of_a_lock_are_computed() {
    let loaded = loaded();
    let sheets = DataSheets::default();
    let report = super::ReportContext::of(&loaded, &sheets, None);
    let record = &report.records[1];
    let totals = [Harm::Data, Harm::Exclusion].map(|harm| record.lock.total(harm));
    assert_eq!((record.lock.runs(), totals), (32, [LockTotal::Held, LockTotal::Broke(8)]));
    let cost = record.cost.expect("there is a calm scenario");
    assert_eq!((cost.messages, cost.syncs, cost.grants), (16.0, 2.0, 800));
    assert_eq!(record.server.quantile(50), Some(450_000));
}

#[test]
fn the_loss_of_several_servers_is_timed_apart_from_the_loss_of_one() {
    let mut loaded = loaded();
    let runs = loaded.measured.iter_mut().flatten().filter(|run| run.seed < 5);
    for run in runs.filter(|run| !run.measures.recoveries.is_empty()) {
        run.measures.windows[0].target = "r1, r2, r3".to_owned();
        run.measures.recoveries[0].took_us = Some(5_000_000);
    }
    let contest = super::Contest::of(&loaded);
    let of = |crashes| RecoveryTimes::of(&contest, &contest.contestants[1], crashes, &[Death::Kill]);
    assert_eq!(
        (of(Crashes::OneServer).from, of(Crashes::OneServer).quantile(50)),
        (CountedFrom::Crash, Some(450_000))
    );
    assert_eq!(
        (of(Crashes::SeveralServers).from, of(Crashes::SeveralServers).count()),
        (CountedFrom::Return, 5)
    );
}

#[test]
fn the_data_is_called_safe_only_if_a_search_agrees() {
    let [searched, unsearched] = [true, false].map(|it| summary(&loaded_with(&SCENARIOS, &[0, 1], it), None));
    assert!(searched.contains("gated, the data stayed safe."), "{searched}");
    assert!(
        !unsearched.contains("stayed safe") && unsearched.contains("there was no search"),
        "{unsearched}"
    );
}

#[test]
fn a_suite_says_what_was_measured_and_recommends_nothing() {
    let loaded = loaded_with(&SCENARIOS, &[0, 1], true);
    for text in [page(&loaded, None), summary(&loaded, None), decision(&loaded, &DataSheets::default())] {
        for fact in [
            "The data is not safe with 1 of 2 locks under these faults",
            "gated, the lock itself violated mutual exclusion.",
            "The weakest design is plain: data was damaged in 8 of 32 runs.",
            "These runs say nothing about partitions or wrong clocks.",
        ] {
            assert!(text.contains(fact), "{fact} in {text}");
        }
        assert!(!text.contains("Which lock\n"), "{text}");
    }
}

#[test]
fn a_failure_in_the_grid_links_to_its_story() {
    let page = whole_page();
    assert!(page.contains("<a href=\"#story-9\"><span class=\"bad\">data 4</span>"));
    let story = page.split("id=\"story-9\"").nth(1).and_then(|rest| rest.split("</article>").next());
    assert!(story.is_some_and(|it| it.contains("fencepost replay one-pause/plain@1")), "{story:?}");
}

/// The report says whether a single lock is safe, regardless of what the scenario expects.
#[test]
fn the_question_is_answered() {
    let answer = |scenario, variant, is_searched| {
        let page = page(&loaded_with(&[scenario], &[variant], is_searched), None);
        let answer = page.split("Is the data safe? ").nth(1).expect("the page asks whether the lock is safe");
        answer.split("</header>").next().expect("there is an answer").to_owned()
    };
    for (answer, word, reason) in [
        (answer("one-pause", 0, true), "No", "data was damaged in 4 of 8 runs"),
        (answer("one-pause", 1, true), "Yes", "8 random runs and 100 runs of the search"),
        (answer("one-pause", 1, true), "Yes", "The lock itself violated mutual exclusion in 4 of 8 runs"),
        (answer("one-pause", 1, false), "Not known", "there was no search"),
        (answer("calm", 0, true), "Not known", "no fault struck"),
    ] {
        assert!(answer.contains(&format!(">{word}</span>")) && answer.contains(reason), "{answer}");
    }
}

/// A seed is compared only if its fault took effect for every lock.
#[test]
fn runs_are_paired() {
    let mut loaded = loaded();
    let row = loaded.rows.iter().position(|row| row.head.scenario == "dies").expect("the scenario has rows");
    loaded.measured[row][3].fired = false;
    let contest = super::Contest::of(&loaded);
    assert_eq!(contest.compared_seeds("dies"), Some(7));
    let other = &contest.contestants[2];
    assert!(
        contest.runs(other, "dies").all(|run| run.seed != 3),
        "the seed is skipped for the other locks too"
    );
}

#[test]
fn a_run_that_was_cut_off_says_so() {
    let mut loaded = loaded();
    loaded.torn = true;
    let page = page(&loaded, None);
    assert!(page.contains("The last result is incomplete: ") && page.contains("The run has not finished."));
}

#[test]
fn nothing_changed_against_itself() {
    assert!(whole_page().contains("No verdict changed."));
}

/// The page and the summary describe changes since an earlier run in the same words as `run --against`.
#[test]
fn what_got_worse_is_told() {
    let (now, mut baseline) = (loaded(), loaded());
    let breaks = |property: &&mut StoredProperty| property.broken > 0 && is_safety(&property.property);
    let mut properties = baseline.rows.iter_mut().flat_map(|row| &mut row.properties);
    let held = properties.find(breaks).expect("something breaks");
    (held.broken, held.first) = (0, None);
    held.standings.clear();
    assert!(page(&now, Some(&baseline)).contains("worse: passed before, broke now"));
    let text = summary(&now, Some(&baseline));
    assert!(text.contains("Against the baseline: 1 change, 1 for the worse."), "{text}");
    let better = page(&baseline, Some(&now));
    assert!(better.contains("passed now") && !better.contains("worse: "));
    baseline.rows.iter_mut().for_each(|row| row.head.seeds = Seeds::first(1));
    let text = summary(&now, Some(&baseline));
    assert!(text.contains("0 for the worse"), "the older run did not try the seed that breaks: {text}");
    assert!(!page(&baseline, Some(&now)).contains("passed now"), "the seed that broke it was not run again");
}

/// The section on planted defects appears only if there are results, and says which defects were missed and
/// why.
#[test]
fn detection_results_are_shown_even_from_files_with_the_old_names() {
    assert!(!whole_page().contains("id=\"detection\""));
    let text = r#"{"event":"teeth","version":"1","most-millis":60000,"most-runs":500,"twin-runs":20,"starts":3,"jobs":2}
{"event":"tooth","lock":"<b>","defect":"a","place":"one/planted","caught":true,"strategies":[{"strategy":"random","starts":3,"caught":2,"property":"fair","median-runs":7,"median-millis":20,"most-runs":9,"failed":null,"false-alarms":[["twin","fair",4]]}]}
{"event":"tooth","lock":"x","defect":"b","place":null,"caught":false,"strategies":[]}"#;
    let detection = crate::detection::DetectionResults::read(text).expect("the JSON Lines are valid");
    let mut sheets = DataSheets::default();
    sheets.detection = Some(detection);
    let page = super::page(&loaded(), &sheets, None);
    for message in [
        "<strong>1 of 2 were found</strong>, with 1 false alarm",
        "&lt;b&gt;",
        "fair</span> (2 of 3 starts)",
        "false alarm</strong>: fair in twin, run 4",
        "x b (no scenario has it alone)",
    ] {
        assert!(page.contains(message), "{message}");
    }
    assert!(!page.contains("<b>"));
}
