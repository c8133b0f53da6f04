//! Tests that events are read the same in every form in which people log them.

use super::random::Rng;
use super::reading::events;
use fencepost_history::read::{ReadOptions, Reader};
use fencepost_history::{HistoryRules, Model, judge_all};
use std::io::Read;

/// 2025-11-20 12:00:00 UTC.
const NOON: i64 = 1_763_640_000;

/// A header and the form of a line. `MS` stands for milliseconds since 1970, `SEC` for whole seconds since
/// then, `SS` for the seconds of the minute, and `FFF` for the fraction.
const FORMS: [(&str, &str); 19] = [
    ("", r#"{"t": MS000000, "who": "WHO", "lock": "LOCK", "op": "OP"}"#),
    ("", r#"{"ts":MS000,"owner":"WHO","key":"LOCK","event":"lock_OP","process":7,"type":"x"}"#),
    ("", r#"{"timeMillis":"MS","context":{"who":"WHO","lock":{"name":"LOCK"}},"msg":"Lock OP"}"#),
    (
        "",
        r#"{"time":SEC.FFF,"request":{"key":"k","token":"x"},"data":{"who":"WHO","lock":"LOCK","op":"OP"}}"#,
    ),
    (
        "",
        r#"2025-11-20 13:00:SS,FFF+0100 INFO [main] {'who': 'WHO', 'lock': 'LOCK', 'op': 'OP', 'token': None}"#,
    ),
    ("", r#"[SEC.FFF] {"who": "WHO", "lock": "LOCK", "op": "OP", "time": "12ms"}"#),
    (
        "",
        r#"{"log":"{\"who\":\"WHO\",\"lock\":\"LOCK\",\"op\":\"OP\"}\n","time":"2025-11-20T12:00:SS.FFFZ"}"#,
    ),
    ("", r#"{"@timestamp":"2025-11-20T07:00:SS.FFF-05:00","message":"who=WHO lock=LOCK op=OP"}"#),
    ("", "time=2025-11-20 12:00:SS.FFF level=info msg=\"a b\" who=WHO lock=\"LOCK\" op=OP"),
    ("", "2025/11/20 12:00:SS.FFF \x1b[32mINFO\x1b[0m Event{who=WHO, lock=LOCK, op=OP}"),
    ("t,who,lock,op", "MS,WHO,LOCK,OP"),
    ("Export of today;;;\n;;;\nTime;Who;Lock;Op", "SEC,FFF;WHO;LOCK;OP"),
    ("Date\tTime\tOwner\tKey\tAction", "20.11.2025\t12:00:SS,FFF\tWHO\tLOCK\tOP"),
    (
        "\"op\",\"note\",\"lock\",\"who\",\"timestamp\"",
        "\"OP\",\"a, \"\"b\"\"\nc\",\"LOCK\",\"WHO\",\"11/20/2025 12:00:SS.FFF PM\"",
    ),
    ("timestamp,message", r#"MS,"{""who"": ""WHO"", ""lock"": ""LOCK"", ""op"": ""OP""}""#),
    ("| t | who | lock | op |\n|---|---|---|---|", "| MS | WHO | LOCK | OP |"),
    ("t  who lock op", "MS  WHO LOCK   OP"),
    ("[", "  {\n    \"t\": MS,\n    \"who\": \"WHO\", \"lock\": \"LOCK\",\n    \"op\": \"OP\"\n  },"),
    ("[", r#"{"t": MS, "who": "WHO", "lock": "LOCK", "op": "OP"},"#),
];

const OTHER_LINES: [&str; 7] = [
    "",
    "Traceback (most recent call last):",
    "  File \"lock.py\", line 3, in acquire",
    r#"{"level":"info","msg":"connection acquired","history":[1]}"#,
    r#"{"op":"GET","client":"10.0.0.1"}"#,
    "level=warn msg=\"it's slow\" took=3s",
    "\tat org.redisson.RedissonLock.tryAcquire(RedissonLock.java:1)",
];

type Logged = (i64, String, String, &'static str);

fn random_events(rng: &mut Rng) -> Vec<Logged> {
    let (mut logged, mut millis) = (Vec::new(), 0);
    for _ in 0..2 + rng.below(4) {
        let who = ["a", "97", "pod-ä"][rng.below(3) as usize];
        let lock = ["orders", "order:7"][rng.below(2) as usize];
        for op in ["acquiring", "acquired", "releasing", "released"] {
            millis += 1 + rng.below(if op.ends_with("ed") { 20 } else { 3_000 }) as i64;
            logged.push((NOON * 1_000 + millis, who.to_owned(), lock.to_owned(), op));
        }
    }
    logged
}

fn line(form: &str, (millis, who, lock, op): &Logged) -> String {
    let (seconds, fraction) = (millis / 1_000, format!("{:03}", millis % 1_000));
    let form = form.replace("MS", &millis.to_string()).replace("SEC", &seconds.to_string());
    let form = form.replace("SS", &format!("{:02}", seconds % 60)).replace("FFF", &fraction);
    form.replace("WHO", who).replace("LOCK", lock).replace("OP", op)
}

#[test]
fn every_form_and_order_gives_the_same_events() {
    for seed in 0..600 {
        let mut rng = Rng(seed);
        let logged = random_events(&mut rng);
        let mut files = vec![Vec::new(); 1 + rng.below(2) as usize];
        for (index, event) in logged.iter().enumerate() {
            let file = index / 4 % files.len();
            files[file].push(event);
        }
        let write = |mut file: Vec<&Logged>| -> Box<dyn Read> {
            let (header, form) = FORMS[rng.below(FORMS.len() as u64) as usize];
            match rng.below(3) {
                0 => file.reverse(),
                1 => file.sort_by_key(|event| &event.1),
                _ => {}
            }
            let mut text = format!("{header}\n");
            for event in file {
                let other = OTHER_LINES[rng.below(OTHER_LINES.len() as u64) as usize];
                // Any four words would be a row of the table without separators.
                let other = if header.starts_with("t  ") { "" } else { other };
                text += &format!("{other}\n{}\n", line(form, event));
            }
            Box::new(std::io::Cursor::new(text.replace('\n', ["\n", "\r\n", "\r"][rng.below(3) as usize])))
        };
        let mut options = ReadOptions::default();
        (options.sort, options.time_zone) = (true, Some("UTC".parse().unwrap()));
        let reader = Reader::open_all(files.into_iter().map(write).collect(), &options);
        let mut reader = reader.unwrap_or_else(|error| panic!("seed {seed}: {error:?}"));
        for (millis, who, lock, op) in &logged {
            let event = reader.next_event().unwrap().unwrap_or_else(|| panic!("seed {seed} lost an event"));
            let names = (reader.owners().name(event.who.0), reader.keys().name(event.key.0));
            assert_eq!((event.stamp.at, names), (Some(millis * 1_000_000), (&**who, &**lock)), "seed {seed}");
            assert_eq!(event.invoked.is_some(), op.ends_with("ed"), "seed {seed}");
        }
        assert_eq!(
            (reader.next_event(), reader.doubt(), reader.unit_doubt()),
            (Ok(None), None, None),
            "seed {seed}"
        );
    }
}

/// Wherever the last line is cut, the events before it are kept, and it is read right or reported.
#[test]
fn a_last_line_may_be_cut_anywhere() {
    let logged = [(0, "acquiring"), (4, "acquired"), (900, "releasing")]
        .map(|(millis, op)| (NOON * 1_000 + millis, "pod-3".to_owned(), "orders".to_owned(), op));
    for (header, form) in FORMS {
        let [first, second, last] = logged.each_ref().map(|event| line(form, event));
        let whole = events(format!("{header}\n{first}\n{second}\n{last}\n").as_bytes(), None).unwrap();
        for end in 0..=last.len() {
            let text = format!("{header}\n{first}\n{second}\n{}", &last[..end]);
            let mut reader = Reader::open(text.as_bytes(), None).unwrap();
            let read: Result<Vec<_>, _> = std::iter::from_fn(|| reader.next_event().transpose()).collect();
            // An open quote that spans lines may hide events.
            if read.as_ref().is_err_and(|error| error.message.contains("never closed")) {
                assert!(last[..end].contains('\n'), "{text}");
                continue;
            }
            let read = read.unwrap_or_else(|error| panic!("{text}\n{error:?}"));
            let is_reported =
                reader.notes().iter().any(|note| note.line.is_some()) || last[..end].trim().is_empty();
            assert!(read == whole || read == whole[..2] && is_reported, "{text}\n{read:?}");
        }
    }
}

#[test]
fn times_are_read_as_loggers_write_them() {
    for time in [
        "2025-11-20T12:00:07Z",
        "2025-11-20t17:30:07.000000000+05:30",
        "2025-11-20T13:00:07+01:00[Europe/Paris]",
        "2025-11-20 13:00:07 +0100 CET m=+0.000123",
        "2025-11-20 13:00:07+01",
        "2025-11-20 12:00:07,000",
        "2025/11/20 04:00:07 PST",
        "20251120T120007Z",
        "20/Nov/2025:11:00:07 -0100",
        "20-Nov-2025 12:00:07.000",
        "Thu, 20 Nov 2025 12:00:07 GMT",
        "Thu Nov 20 13:00:07 CET 2025",
        "Thu Nov 20 2025 13:00:07 GMT+0100 (Central European Standard Time)",
        "Nov 20, 2025 12:00:07 PM",
        "20.11.25 12:00:07",
        "20/11/2025 12:00:07",
        "1.763640007E9",
        "1,763,640,007,000",
        "1763640007000ms",
    ] {
        let read = events(format!(r#"{{"t": "{time}", "who": "a", "op": "lost"}}"#).as_bytes(), None);
        assert_eq!(read.map(|events| events[0].stamp.at), Ok(Some((NOON + 7) * 1_000_000_000)), "{time}");
    }
    for prefix in
        ["Nov 20 12:00:0X host app[7]:", "I1120 12:00:0X.000000 7 main.go:12]", "12:00:0X.000 [main]"]
    {
        let text =
            ["1", "3"].map(|second| format!("{} who=a op=lost\n", prefix.replace('X', second))).concat();
        let read = events(text.as_bytes(), None).unwrap();
        assert_eq!(read[1].stamp.at.unwrap() - read[0].stamp.at.unwrap(), 2_000_000_000, "{prefix}");
    }
    for time in
        ["2025-02-30T12:00:00Z", "25-11-20 12:00:00", "2025-11-20", "12:00:00+99", "1,234", "1e99", "NaN"]
    {
        assert!(events(format!("t=\"{time}\" who=a op=lost\n").as_bytes(), None).is_err(), "{time}");
    }
}

#[test]
fn jepsen_records_may_have_time_stamps_and_other_lines() {
    let text = "starting\n2025-11-20T12:00:00Z INFO {:process 0, :type :invoke, :f :try_acquire}\n[WARN] slow\r\
        {:process 0, :type :ok, :f :try_acquire, :value {:client 97}, :time \"2025-11-20T12:00:01Z\"}\n{:process 0, :ty";
    let mut reader = Reader::open(text.as_bytes(), None).unwrap();
    let read: Vec<_> = std::iter::from_fn(|| reader.next_event().unwrap()).collect();
    let stamps: Vec<_> =
        read.iter().map(|event| (event.stamp.line, event.stamp.at.unwrap() / 1_000_000_000)).collect();
    assert_eq!(stamps, [(2, NOON), (4, NOON + 1)]);
    assert_eq!((reader.owners().name(read[1].who.0), reader.skipped().other_lines), ("97", 2));
    assert!(reader.notes().iter().any(|note| note.line == Some(5) && note.text.contains("cut off")));
}

#[test]
fn the_library_does_not_judge_lines_against_their_times() {
    let mut reader = Reader::open(&b"t=2 who=a op=acquired\nt=1 who=b op=acquired\n"[..], None).unwrap();
    assert_eq!(judge_all(&mut reader, HistoryRules::of(Model::Fenced)).map_err(|error| error.line), Err(2));
    assert!(reader.needs_sorting());
}
