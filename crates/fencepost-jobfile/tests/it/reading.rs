//! Reading valid job files.

use super::{WHOLE, first_lock};
use fencepost_jobfile::{Environment, LeastTolerance};
use fencepost_model::{Gate, Hazard, Quantity, Span};

const fn millis(millis: u64) -> Span {
    Span::from_millis(millis)
}

#[test]
fn the_old_name_of_headroom_is_still_read() {
    assert_eq!(first_lock(&WHOLE.replace("headroom", "room")).headroom, Some(Span::from_secs(5)));
}

#[test]
fn a_file_that_says_everything() {
    let lock = first_lock(WHOLE);
    assert_eq!(lock.title.as_deref(), Some("The lock on orders"));
    assert_eq!((lock.variant.name.as_str(), lock.variant.gate), ("redis", Gate::Token));
    assert_eq!(lock.variant.settings.span("ttl"), Span::from_secs(2));
    assert_eq!(lock.variant.settings.span("command-timeout"), millis(500), "the default");
    assert!(!lock.job.obeys_deadline);
    assert_eq!(lock.headroom, Some(Span::from_secs(5)));

    let environment = lock.environment;
    let pause = environment.pause.expect("pauses");
    assert_eq!((pause.max, pause.from), (millis(4_100), None));
    let round_trip = environment.round_trip.expect("round trips");
    assert_eq!(round_trip.max, millis(40));
    assert_eq!(environment.unreachable.expect("cuts").max, Span::from_secs(12));
    let clock = environment.clock.expect("clocks");
    assert_eq!((clock.step, clock.drift_ppm), (Some(millis(200)), Some(200)));
    let failover = environment.failover.expect("failovers");
    assert_eq!((failover.detect, failover.promote), (Some(Span::from_secs(5)), Some(Span::from_secs(2))));
    assert_eq!(failover.lag, Some(millis(100)));
    let holds = environment.holds.expect("holds");
    assert_eq!(holds.max, Span::from_secs(2));

    let floor: Vec<_> = lock.floor.iter().map(|floor| (floor.hazard, floor.least)).collect();
    let up_to = |quantity| LeastTolerance::UpTo(quantity);
    assert_eq!(
        floor,
        [
            (Hazard::Pause, up_to(Quantity::Span(Span::from_secs(5)))),
            (Hazard::Failover, LeastTolerance::Hold),
            (Hazard::Drift, up_to(Quantity::Ppm(300))),
            (Hazard::Death, LeastTolerance::Hold),
        ]
    );
}

#[test]
fn a_file_that_says_next_to_nothing() {
    let lock = first_lock("lock = \"redis\"\n");
    assert_eq!((lock.title, lock.headroom), (None, None));
    assert!(!lock.job.obeys_deadline, "hardly any program looks at its deadline");
    assert_eq!(lock.environment, Environment::default());
    assert!(lock.floor.is_empty());
    assert_eq!(lock.variant.gate, Gate::None);
}

#[test]
fn each_figure_is_optional() {
    let lock = first_lock(
        "lock = \"redis\"\n[environment]\nclock = { drift = 50 }\nfailover = { detect = \"5s\" }\n",
    );
    let (clock, failover) =
        (lock.environment.clock.expect("clocks"), lock.environment.failover.expect("failovers"));
    assert_eq!((clock.step, clock.drift_ppm), (None, Some(50)));
    assert_eq!((failover.detect, failover.promote, failover.lag), (Some(Span::from_secs(5)), None, None));
}

#[test]
fn only_the_largest_may_be_known() {
    let lock = first_lock("lock = \"redis\"\n[environment.pause]\nmax = \"4s\"\nover = \"2weeks\"\n");
    let pause = lock.environment.pause.expect("pauses");
    assert_eq!(pause.max, Span::from_secs(4));
}

#[test]
fn every_key_has_a_line() {
    let lock = first_lock(WHOLE);
    for (path, line) in
        [("lock", 2), ("settings.ttl", 3), ("environment.pause.p99", 9), ("floor.failover", 18)]
    {
        assert_eq!(lock.line_of(path), Some(line), "{path}");
    }
    assert!(lock.overrides("ttl") && !lock.overrides("reserve"));
    assert_eq!(lock.lines.len(), 8 + 2 + 6 + 5 + 3 + 9 + 2 + 4 + 4 + 4);
}

#[test]
fn pauses_may_come_from_a_log() {
    let lock = first_lock("lock = \"redis\"\n[environment]\npause = { from = \"gc.log\" }\n");
    let pause = lock.environment.pause.expect("pauses");
    assert_eq!(pause.max, Span(7_500_000));
    let from = pause.from.expect("a log");
    assert_eq!((from.file.as_str(), from.unreadable_lines), ("gc.log", 0));
}

#[test]
fn a_lock_may_be_a_library_with_its_options() {
    let text = "lock = { preset = \"library\", expireAfter = \"5s\" }\nsettings = { reserve = \"1s\" }\n";
    let lock = first_lock(text);
    let variant = &lock.variant;
    assert_eq!((variant.name.as_str(), variant.descriptor.name), ("library", "redis"));
    assert_eq!(variant.settings.span("ttl"), Span::from_secs(5));
    assert_eq!(variant.settings.span("reserve"), Span::from_secs(1));
    let chosen = variant.preset.as_ref().expect("a preset");
    assert_eq!(chosen.options.span("expireAfter"), Span::from_secs(5));
    assert_eq!(lock.line_of("lock.expireAfter"), Some(1));
}

#[test]
fn a_log_may_have_several_parts() {
    let lock = first_lock("lock = \"redis\"\n[environment]\npause = { from = [\"gc.log.0\", \"gc.log\"] }\n");
    let pause = lock.environment.pause.expect("pauses");
    assert_eq!(pause.max, Span(7_500_000));
    let from = pause.from.expect("a log");
    assert_eq!((from.file.as_str(), from.unreadable_lines), ("gc.log.0, gc.log", 0));
}

#[test]
fn pauses_may_come_from_lists() {
    let file = |keys: &str| format!("lock = 'redis'\n[environment]\npause = {{ {keys} }}\n");
    let read = |keys| {
        let pause = first_lock(&file(keys)).environment.pause.expect("pauses");
        pause.max.as_millis()
    };
    assert_eq!(read("from = 'pauses.txt'"), 1_500);
    assert_eq!(read("from = ['pauses.txt', 'gc.log']"), 1_500);
    assert_eq!(read("from = 'pauses.csv', column = 'full', unit = 'ms'"), 12_346);
    assert_eq!(read("from = 'pauses.csv', column = 'young', unit = 's', over = '1h'"), 7_000);
    for (keys, cause) in [
        ("from = 'pauses.csv'", "line 1 of `pauses.csv`: it is not clear which column"),
        ("from = 'pauses.csv', column = 'full'", "line 2 of `pauses.csv`: `0` has no unit"),
        ("from = 'pauses.txt', unit = 'kg'", "unknown unit `kg`"),
        ("max = '1s', unit = 'ms'", "`unit` needs `from`"),
    ] {
        let text = super::error_text(&file(keys));
        assert!(text.contains(cause), "{text}");
    }
}

#[test]
fn a_bare_number_has_the_unit_of_its_library() {
    let file = |value: &str| format!("lock = {{ preset = 'library', expireAfter = {value} }}\n");
    for (value, millis) in
        [("30000", 30_000), ("1_500", 1_500), ("2500.0", 2_500), ("'30000'", 30_000), ("'PT30S'", 30_000)]
    {
        let lock = first_lock(&file(value));
        assert_eq!(lock.variant.settings.span("ttl"), Span::from_millis(millis));
    }
    for (value, cause) in [
        ("-1", "negative"),
        ("99999999999", "too long"),
        ("nan", "not a time"),
        ("'1M'", "minutes or months"),
    ] {
        let text = super::error_text(&file(value));
        assert!(text.contains(cause), "{text}");
    }
}
