//! Tests reading pauses from plain lists and from tables.

use fencepost_jobfile::{PauseListError, PauseListOptions, parse_pause_list};
use fencepost_model::Span;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

const MILLIS: PauseListOptions<'_> = PauseListOptions { unit: Some(Span::from_millis(1)), column: None };

/// The pauses of a list, in microseconds.
fn micros(list: &str, options: PauseListOptions<'_>) -> Result<Option<Vec<u64>>, PauseListError> {
    let found = parse_pause_list(list.as_bytes(), options)?;
    Ok(found.map(|found| found.pauses.iter().map(|pause| pause.0 / 1_000).collect()))
}

const LISTS: &[&str] = &[
    "3.5ms\n12.346s\n20ms\n",
    "3.5 ms\r12346 MS\r\r0.02 seconds",
    "PT0.0035S\n00:00:12.346\n20ms\n",
    "3.5ms, 12.346s, 20ms\n",
    "3.5ms 12.346s 20ms\n",
    "[\n  \"3.5ms\",\n  \"12.346s\",\n  \"20ms\"\n]\n",
    "# pauses in ms\n3.5\n12346\n20\n",
    "Pauses of 2026\n\nPause (ms)\n3,5\n12.346\n20\n",
    "seconds\n3.5e-3\n1.2346E+01\n.02\n",
    "pauseMs\n3.5\n\"12,346\"\nNaN\n20\n",
    "id,pause_ms\n1,3.5\n2,12346\n3,20\n",
    "1,3.5ms,young\n2,12.346s,full\n3,20ms,young\n",
    "\u{feff}sep=;\r\nExport;2026\r\nZeit;Pause [s];Heap\r\n10:00:00;0,0035;4\r\n;;\r\n10:00:01;12,346;5\r\n10:00:02;0,02;6\r\nTotal;12,3695;\r\n",
    "Timestamp(unix/#), Used(K), Pause(sec), GC-Type\n1, 90, 0.0035, GC\n2, 80, 12.346, Full GC\n3, 70, 0.02, GC\n",
    "\"Time\",\"Value\"\n2026-01-01 10:00:00,3.5 ms\n2026-01-01 10:00:01,\n2026-01-01 10:00:02,12.346 s\n2026-01-01 10:00:03,20 ms\n",
    "pause_start_ms\tcause\tduration_us\n100\ta, b\t3500\n200\t\t12 346 000\n300\tc\t20000\n",
    "cause,pause_ms\n\"a\nb,7\n\",3.5\n5\" disk,12346\n6\" disk,20\n",
    "pause,unit\n3.5,ms\n12.346,s\n20,ms\n",
    "2026-01-01 10:00:00 3.5 ms\n2026-01-01 10:00:01 12346 ms\n2026-01-01 10:00:02 20 ms\n",
    "id pause_ms\n1 3.5\n2 12346\n3 20\n",
    "pause_ms\n3.5\n12 346\n20\n",
    "3ms 500us\n12s 346ms\n20ms\n",
    "kind   pause (ms)\nyoung  3.5\nfull   12346\nyoung  20\n",
    " id | pause_ms\n----+-----\n  7 | 3.5\n  8 | 12346\n  9 | 20\n(3 rows)\n",
    "id,pause_ms\n1,3.5\nid,pause_ms\n1,12346\n2,20\nEnd of report\n",
];

#[test]
fn lists_and_tables_are_read() {
    let expected = Ok(Some(vec![3_500, 20_000, 12_346_000]));
    for list in LISTS {
        assert_eq!(micros(list, PauseListOptions::default()), expected, "{list}");
    }
    for list in ["3.5\n12346\n20\n", "[3.5, 12346, 20]", "3.5\n12.346s\n20\n"] {
        assert_eq!(micros(list, MILLIS), expected, "{list}");
    }
    let named = PauseListOptions { column: Some("old"), ..MILLIS };
    assert_eq!(micros("young,Old\n1,3.5\n1,12346\n1,20\n", named), expected);
}

#[test]
fn a_doubt_is_an_error_that_names_its_line() {
    for (list, line, cause) in [
        ("12\n13\n", 1, "`12` has no unit"),
        ("12,5ms\n13,5ms\n", 1, "decimals, thousands or columns"),
        ("pause_ms\n12\n12,346\n", 3, "decimals or thousands"),
        ("id;pause_ms\n1;12\n2;12.346\n", 3, "decimals or thousands"),
        ("pause_ms\n1.5\n2,5\n", 3, "another decimal mark"),
        ("id,pause_ms\n1,12\n2,12,346\n", 3, "columns is 3, but 2"),
        ("id,pause_ms\n1,12\n2,13\n3", 4, "columns is 1, but 2"),
        ("young_pause_ms,full_pause_ms\n1,2\n", 1, "which column"),
        ("601.2s, 12346\n702.2s, 5\n", 1, "which column"),
        ("12ms\n>10s\n13ms\n", 2, "`>10s` is not a length"),
        (">10s\n12ms\n13ms\n", 1, "`>10s` is not a length"),
        ("pause_ms\n12\npause_s\n13\n", 3, "`pause_s` is not a length"),
        ("12ms\n1M\n13ms\n", 2, "`1M` is not a length"),
        ("12ms\n-3ms\n", 2, "is negative"),
        ("pause_s\n1763640000\n", 2, "longer than a day"),
    ] {
        let error = micros(list, PauseListOptions::default()).expect_err(list);
        assert!(error.line == line && error.cause.contains(cause), "{list}: {error:?}");
    }
    assert!(micros("pause_s\n12\n", MILLIS).is_err_and(|error| error.cause.contains("another unit")));
}

#[test]
fn a_log_is_no_list() {
    for log in [
        "",
        "pause_ms\n",
        "[0.008s][info][gc] Using G1\n",
        "2026-01-01 10:00:00 INFO an order took 12 s\n2026-01-01 10:00:01 INFO an order took 13 s\n",
    ] {
        assert_eq!(micros(log, MILLIS), Ok(None), "{log}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(34), failure_persistence: None, ..ProptestConfig::default() })]

    /// A table is read exactly, whatever its separator, decimal mark, quotes, line ends and order of columns.
    #[test]
    fn a_table_gives_the_pauses_that_were_written(
        mut pauses in prop::collection::vec(0..100_000_000u64, 1..8),
        (separator, mark) in prop::sample::select(&[(",", "."), (";", ","), (";", "."), ("\t", ","), (" | ", "."), ("  ", ".")][..]),
        end in prop::sample::select(&["\n", "\r\n", "\r"][..]),
        (heading, per_unit) in prop::sample::select(&[("pause_ms", 1_000), ("Duration(s)", 1_000_000)][..]),
        (has_quotes, has_title, place) in (any::<bool>(), any::<bool>(), 0..3usize),
    ) {
        let line = |others: [&str; 2], pause: &str| {
            let mut cells = others.to_vec();
            cells.insert(place, pause);
            let quote = if has_quotes && separator != "  " { "\"" } else { "" };
            cells.iter().map(|cell| format!("{quote}{cell}{quote}")).collect::<Vec<_>>().join(separator) + end
        };
        let mut list = if has_title { format!("Orders service{end}{end}") } else { String::new() };
        list += &line(["time", "heap"], heading);
        for pause in &pauses {
            let number = format!("{}{mark}{:06}", pause / per_unit, pause % per_unit * (1_000_000 / per_unit));
            list += &line(["2026-01-01T10:00:00Z", "512"], &number);
        }
        pauses.sort();
        prop_assert_eq!(micros(&list, PauseListOptions::default()), Ok(Some(pauses)), "{}", list);
    }

    /// A damaged list never causes a panic, and an error names one of its lines.
    #[test]
    fn damaged_lists(
        list in prop::sample::select(LISTS),
        edits in prop::collection::vec((any::<prop::sample::Index>(), prop::sample::select(&b"\n\r\t\",;|.-#[]e09 \xff"[..])), 1..5),
    ) {
        let mut bytes = list.as_bytes().to_vec();
        for (index, byte) in edits {
            bytes[index.index(list.len())] = byte;
        }
        let lines = 1 + bytes.iter().filter(|byte| b"\r\n".contains(byte)).count();
        match parse_pause_list(&bytes, MILLIS) {
            Ok(found) => prop_assert!(found.is_none_or(|found| found.pauses.is_sorted())),
            Err(error) => prop_assert!((1..=lines).contains(&error.line)),
        }
    }
}
