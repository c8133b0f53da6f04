//! Tests that the pictures and the story of a failure show every event that its evidence rests on.

use crate::support::{CATALOGUE, INDEX};
use fencepost_explore::replay as replay_case;
use fencepost_model::property_name::NO_LOST_UPDATE;
use fencepost_model::{Access, Evidence};
use fencepost_report::{
    Picture, PictureOptions, ReplayOptions, failure_pictures, picture, replay_html, replay_story,
};
use fencepost_sim::Runtime;
use fencepost_sweep::{Replayed, RunRequest, ScenarioIndex, Selection};
use serde_json::Value;
use std::collections::BTreeSet;

/// The room for a picture on a phone that is 375 pixels wide.
const PHONE: i64 = 343;

/// The words of a picture in the order in which they were drawn, so that wrapped lines join again.
fn words(picture: &Picture) -> String {
    picture.labels.iter().map(|label| label.text.as_str()).collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_legible(picture: &Picture, case: &str) {
    let times = picture.labels.iter().find(|label| label.text == "time").expect("times have a heading");
    for (index, label) in picture.labels.iter().enumerate() {
        assert!(label.left >= 0 && label.right <= picture.width, "{case}: `{}` is clipped", label.text);
        let covered = picture.labels[index + 1..].iter().find(|other| label.overlaps(other));
        assert_eq!(covered, None, "{case}: `{}` covers another text", label.text);
    }
    let gaps = picture.svg.lines().filter(|line| line.contains("class=\"mute\"") && line.contains(">+"));
    for gap in gaps {
        let is_in_column = gap.contains(&format!("x=\"{}\"", times.right)) && gap.contains("\"end\"");
        assert!(is_in_column, "{case}: skipped time lies over a lane: {gap}");
    }
}

/// Checks that both reads and both writes of a lost update are shown. Returns whether an update was lost.
fn shows_lost_update(replayed: &Replayed) -> bool {
    let (result, case) = (&replayed.result, replayed.plan.case.to_string());
    let Some(violation) = result.judgement.of(NO_LOST_UPDATE).and_then(|it| it.violations().first()) else {
        return false;
    };
    let Evidence::LostUpdate { parent, first_tenure, second_tenure, .. } = violation.evidence else {
        panic!("{case}: {violation:?}")
    };
    let mut operations = Vec::new();
    for (_, tenure, _, access) in result.history.iter().filter_map(|event| event.accepted()) {
        let version = match access {
            _ if tenure != first_tenure && tenure != second_tenure => continue,
            Access::Read { version } if version == parent => version,
            Access::Write { parent: from, version } if from == parent => version,
            _ => continue,
        };
        operations.push((format!("{} #{}", access.word(), tenure.0), format!("version {version}")));
    }
    assert_eq!(operations.len(), 4, "{case}: {operations:?}");
    let [wide, phone] = failure_pictures(replayed);
    assert!(phone.width <= PHONE, "{case}: {}", phone.width);
    let without_room = picture(replayed, &PictureOptions { rows: 1, ..PictureOptions::default() });
    let pictures = [wide, phone, without_room];
    pictures.iter().for_each(|picture| assert_legible(picture, &case));
    let story = replay_story(replayed, &ReplayOptions::default());
    for text in pictures.iter().map(words).chain([story]) {
        for (operation, version) in &operations {
            let mut rests = text.split(operation.as_str()).skip(1);
            let next_version =
                |rest: &str| rest.find("version").is_some_and(|at| rest[at..].starts_with(version));
            assert!(rests.any(next_version), "{case} lacks `{operation}` with `{version}`:\n{text}");
        }
        for remark in [format!("based on {parent}, and lost"), format!("also based on {parent}")] {
            assert!(text.contains(&remark), "{case} lacks `{remark}`:\n{text}");
        }
    }
    true
}

#[test]
fn a_lost_update_shows_both_reads_and_both_writes() {
    let hold = "hold = { min = '500ms', max = '5s' }";
    let faults = [
        (format!("pause = {{ who = 'holder', {hold} }}"), &["redis", "redlock", "paxos", "raft"][..]),
        (format!("partition = {{ who = 'holder', {hold} }}"), &["redis", "redlock", "paxos", "raft"]),
        ("jump = { who = 'server', by = { min = '-5s', max = '5s' } }".to_owned(), &["redis"]),
    ];
    for (fault, locks) in faults {
        for lock in locks {
            let text = format!(
                "format = 2\ntitle = 'Lost'\nlength = '12s'\n[workload]\nobeys-deadline = false\n\
                 [variant.plain]\nlock = '{lock}'\nsettings = {{ ttl = '2s' }}\n\
                 [[fault]]\nevery = {{ min = '1s', max = '4s' }}\n{fault}"
            );
            let catalogue = fencepost_catalogue::catalogue().with_scenario("mine/lost.toml", text.leak());
            let index = ScenarioIndex::built_in(&catalogue);
            let replay =
                |seed| replay_case(&catalogue, &index, &format!("lost/plain@{seed}"), Runtime::best());
            let lost = (0..20).map(|seed| replay(seed).unwrap()).filter(shows_lost_update).take(2);
            assert_eq!(lost.count(), 2, "{lock}, {fault}");
        }
    }
}

/// Checks that the steps of a page are in the order of time, and that one of its evidence is a violation.
fn assert_steps_lead_to_the_violation(replayed: &Replayed, case: &str) {
    let page = replay_html(replayed, false);
    let json = page.split("application/json\">").nth(1).and_then(|rest| rest.split('<').next()).expect(case);
    let data: Value = serde_json::from_str(json).unwrap();
    let (steps, proof) = (data["steps"].as_array().unwrap(), data["proof"].as_array().unwrap());
    assert!(steps.iter().all(|step| step[0].is_u64()), "{case}: time runs backwards");
    let index = |value: &Value| value.as_u64().unwrap() as usize;
    let violations =
        proof.iter().filter(|step| data["stepKinds"][index(&steps[index(step)][1])] == "violation");
    let is_violated = replayed.result.judgement.properties.iter().any(|it| it.verdict.is_violated());
    assert_eq!(violations.count(), usize::from(is_violated), "{case}");
}

/// The planted bugs give most kinds of evidence. Each picture has the holdings that its caption names.
#[test]
#[ignore = "needs the gate"]
fn every_kind_of_failure_shows_the_holdings_that_its_sentence_names() {
    let selection = Selection::resolve(&CATALOGUE, &INDEX, &RunRequest::of(&["zoo"])).unwrap();
    let mut headlines = BTreeSet::new();
    for (scenario, variant) in selection.variants().filter(|(_, variant)| !variant.defects.is_empty()) {
        let case = format!("{}/{}@0", scenario.id, variant.name);
        let replayed = replay_case(&CATALOGUE, &INDEX, &case, Runtime::best()).unwrap();
        assert_steps_lead_to_the_violation(&replayed, &case);
        for picture in failure_pictures(&replayed) {
            assert_legible(&picture, &case);
            let text = words(&picture);
            let times = picture.labels.iter().find(|label| label.text == "time").unwrap();
            let (caption, lanes): (Vec<_>, Vec<_>) =
                picture.labels.iter().partition(|it| it.bottom < times.top);
            let numbers = |labels: Vec<&fencepost_report::PlacedText>| -> BTreeSet<String> {
                let after_marks = labels.into_iter().flat_map(|label| label.text.split('#').skip(1));
                after_marks.map(|rest| rest.chars().take_while(char::is_ascii_digit).collect()).collect()
            };
            assert!(numbers(caption).is_subset(&numbers(lanes)), "{case}: {text}");
            headlines.insert(picture.labels[0].text.clone());
        }
    }
    assert!(headlines.len() > 10, "{headlines:?}");
}
