//! Tests of whole pictures, with a constructed run.

use super::*;
use crate::testing::TestRun;
use fencepost_model::{EventKind, Judgement, MachineId, ProcessId, ResourceEvent, Span, WorldEvent};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The expected picture. `SNAPSHOTS=overwrite` regenerates it.
const CLASSIC: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/replay/svg/classic.svg");

fn picture_of(run: &TestRun, title: &str) -> Picture {
    draw(run.recorded(), ("pause/plain@17", &format!("{title} · lock lease")), &PictureOptions::default())
}

fn classic() -> Picture {
    picture_of(&TestRun::default(), "A holder pauses past its lease")
}

/// Fails if texts overlap or leave the picture.
#[track_caller]
fn assert_legible(picture: &Picture) {
    for (index, label) in picture.labels.iter().enumerate() {
        let is_inside = label.left >= 0
            && label.top >= 0
            && label.right <= picture.width
            && label.bottom <= picture.height;
        assert!(is_inside, "`{}` leaves the picture", label.text);
        let covered = picture.labels[index + 1..].iter().find(|other| label.overlaps(other));
        assert_eq!(covered, None, "`{}` covers another text", label.text);
    }
}

fn has_text(picture: &Picture, text: &str) -> bool {
    picture.labels.iter().any(|label| label.text.contains(text))
}

fn elements(svg: &str) -> BTreeSet<&str> {
    let tags = svg.split('<').skip(1).map(|tag| tag.trim_start_matches('/'));
    tags.filter_map(|tag| tag.split([' ', '>', '/', '\n']).next()).collect()
}

#[test]
fn the_classic_in_a_picture() {
    let drawn = classic().svg;
    if std::env::var("SNAPSHOTS").is_ok_and(|what| what == "overwrite") {
        std::fs::write(CLASSIC, &drawn).expect("the snapshot can be written");
    }
    let known = std::fs::read_to_string(CLASSIC).expect("the snapshot can be read");
    assert!(drawn == known, "the picture is not that of {CLASSIC}; SNAPSHOTS=overwrite draws it anew");
}

#[test]
fn the_same_run_is_the_same_bytes() {
    assert_eq!(classic(), classic());
}

#[test]
fn no_two_texts_meet() {
    assert_legible(&classic());
}

/// The narrow phone layout still names the pause and both violations, in a single text column.
#[test]
fn a_phone_shows_the_same_in_one_column() {
    let run = TestRun::default();
    let of = |form| draw(run.recorded(), ("", ""), &PictureOptions { form, ..PictureOptions::default() });
    let phone = of(PictureForm::Phone);
    assert_legible(&phone);
    assert!(phone.width <= 340, "{}", phone.width);
    let texts: Vec<&str> = phone.labels.iter().map(|label| label.text.as_str()).collect();
    for text in ["c1 paused 3.000s", "✗ mutual exclusion", "✗ a stale write"] {
        assert!(texts.contains(&text), "{text}: {texts:?}");
    }
    assert_legible(&of(PictureForm::Page));
}

/// If only a few rows fit, violations and the faults that caused them are kept.
#[test]
fn the_first_screen_has_the_pause_and_the_damage() {
    let run = TestRun::default();
    let options = PictureOptions { rows: 6, form: PictureForm::Phone, ..PictureOptions::default() };
    let picture = draw(run.recorded(), ("a case", "a lock"), &options);
    assert!(
        has_text(&picture, "c1 paused") && has_text(&picture, "✗ a stale write") && picture.left_out > 0,
        "{:?}",
        picture.labels
    );
}

#[test]
fn names_are_never_markup() {
    let evil = "<script>alert('&')</script>\"\u{0}\u{202e}";
    let mut run = TestRun::default();
    let roster = &mut run.roster;
    roster.owners.iter_mut().for_each(|owner| owner.name = Arc::from(evil));
    roster.processes.iter_mut().for_each(|process| process.name = Arc::from(evil));
    roster.machines.iter_mut().for_each(|machine| machine.name = Arc::from(evil));
    roster.locks[0].name = Arc::from(evil);
    let picture = picture_of(&run, evil);
    let known = ["circle", "defs", "path", "pattern", "rect", "style", "svg", "text", "title"];
    let found = elements(&picture.svg);
    assert!(found.iter().all(|name| known.contains(name)), "{found:?}");
    assert!(!picture.svg.contains(['\u{0}', '\u{202e}']));
    assert_legible(&picture);
}

#[test]
fn pictures_in_one_page_have_hatchings_of_their_own() {
    let run = TestRun::default();
    let recorded = run.recorded();
    let options = PictureOptions { name: "case-7\"><b>".to_owned(), ..PictureOptions::default() };
    let picture = draw(recorded, ("a case", "a lock"), &options);
    assert!(picture.svg.contains("<pattern id=\"case-7b-pause\""), "{}", picture.svg);
    assert!(picture.svg.contains("url(#case-7b-pause)"));
    assert!(!picture.svg.contains("#@"));
}

#[test]
fn a_clock_that_is_set_gets_a_column_and_a_true_one_does_not() {
    let mut run = TestRun::default();
    let texts = |run: &TestRun| {
        let picture = picture_of(run, "clocks");
        assert_legible(&picture);
        picture.labels.into_iter().map(|label| label.text).collect::<Vec<_>>()
    };
    assert!(!texts(&run).contains(&"wall clock".to_owned()));
    let step = WorldEvent::Stepped { machine: MachineId(0), by: 30_000_000_000 };
    run.history[2].kind = EventKind::World(step);
    let text = texts(&run);
    assert!(text.contains(&"wall clock".to_owned()), "{text:?}");
    assert!(text.contains(&"37.415s".to_owned()), "true time 7.415s: {text:?}");
}

#[test]
fn a_delayed_write_gets_an_arrow_from_where_it_was_sent() {
    let mut run = TestRun::default();
    let late = run.history.iter_mut().find_map(|event| match &mut event.kind {
        EventKind::Resource(ResourceEvent::Decided { tag, sent, .. }) if tag.owner.0 == 0 => Some(sent),
        _ => None,
    });
    let late = late.expect("c1 writes");
    *late = *late - Span::from_secs(2);
    let picture = picture_of(&run, "late");
    assert!(has_text(&picture, "sends write #1"));
    assert!(picture.svg.contains("class=\"wrongflight\""));
    assert_legible(&picture);
}

#[test]
fn a_dead_server_is_hatched() {
    let mut run = TestRun::default();
    let kill = WorldEvent::Killed { process: ProcessId(0) };
    run.history[3].kind = EventKind::World(kill);
    let picture = picture_of(&run, "killed");
    assert!(picture.svg.contains("url(#lanes-down)"));
    assert!(picture.svg.contains("store is dead: from 9.412s until the run was over"));
}

#[test]
fn a_run_in_which_nothing_happened_is_a_picture_too() {
    let run = TestRun { judgement: Judgement::default(), history: Vec::new(), ..TestRun::default() };
    let picture = picture_of(&run, "nothing");
    assert!(picture.labels.iter().any(|label| label.text == "nobody took the lock"));
    assert_legible(&picture);
}
