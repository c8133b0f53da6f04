//! Tests `fencepost check` on logs that were not written for it: few lines, guessed fields, and other people's times.

use crate::support::{CommandOutput, TempProject};

fn check_files(texts: &[&str], options: &str) -> CommandOutput {
    let project = TempProject::new();
    let names = &["a.log", "b.log"][..texts.len()];
    names.iter().zip(texts).for_each(|(name, text)| project.write(name, text));
    CommandOutput::of(project.command(&format!("check {} {options}", names.join(" "))).env("COLUMNS", "300"))
}

fn check(text: &str, options: &str) -> CommandOutput {
    check_files(&[text], options)
}

/// Three holdings: `b` acquires at `millis`, `a` ends its first one at 12 s with `end`, and later has another.
fn log(form: &str, end: &str, millis: i64) -> String {
    let mut events = [
        (0, "a", "acquired"),
        (12_000, "a", end),
        (millis, "b", "acquired"),
        (20_000, "b", end),
        (30_000, "a", "acquired"),
        (31_000, "a", end),
    ];
    events.sort_unstable();
    let line = |(millis, who, op): (i64, &str, &str)| {
        let time = format!("2026-03-10T12:00:{:02}.{:03}Z", millis / 1_000, millis % 1_000);
        let days = format!("{:.9}", 46_091.5 + millis as f64 / 86_400_000.0);
        let line = form.replace("TIME", &time).replace("MINUTES", &time[14..21]).replace("DAYS", &days);
        line.replace("WHO", who).replace("OP", op) + "\n"
    };
    events.map(line).concat()
}

const FIELDS: &str = "ts=TIME who=WHO lock=orders op=OP";
const SENTENCE: &str = "TIME INFO Lock orders OP by WHO";
const OVERLAP: &str = "a and b overlap for 4s";
const UNCLEAR: i32 = fencepost_sweep::Exit::Unclear as i32;

#[test]
fn two_lines_for_each_holding_suffice() {
    for (form, end) in [FIELDS, SENTENCE].into_iter().flat_map(|it| [(it, "released"), (it, "releasing")]) {
        for options in ["", "--lease 30s", "--lease none"] {
            check(&log(form, end, 12_001), options).expect(0, &["6 lines · 6 events"]);
            check(&log(form, end, 8_000), options).expect(1, &[OVERLAP, "2026-03-10T12:00:08.000Z"]);
        }
        // The service did no wrong, but `a` went on after its lease.
        check(&log(form, end, 8_000), "--lease 5s").expect(1, &["exclusive-belief   BROKEN", OVERLAP]);
    }
}

#[test]
fn a_line_after_the_release_may_be_late() {
    for (form, model) in [(FIELDS, ""), (SENTENCE, ""), (FIELDS, "--model semaphore:1")] {
        let short = log(form, "released", 11_700);
        check(&short, model).expect(UNCLEAR, &["log `releasing` before the call, or lower --log-delay"]);
        check(&short, &format!("{model} --log-delay 200ms")).expect(1, &[]);
        check(&log(form, "released", 8_000), &format!("{model} --log-delay 4s"))
            .expect(UNCLEAR, &["4s after"]);
        check(&log(form, "releasing", 11_700), model).expect(1, &[]);
    }
}

#[test]
fn an_unclear_verdict_names_its_true_reason() {
    let dies = |millis| {
        log(FIELDS, "released", millis)
            .replace("ts=2026-03-10T12:00:12.000Z who=a lock=orders op=released\n", "")
    };
    check(&dies(9_700), "").expect(UNCLEAR, &["add `--lease 30s`"]);
    check(&dies(9_700), "--lease 10s").expect(UNCLEAR, &["Log `acquiring` before the call"]);
    check(&dies(10_000), "--lease 10s").expect(0, &[]);
    check(&dies(8_000), "--lease 10s").expect(1, &[]);
    check(&log(FIELDS, "released", 8_000), "--clock-error 5s").expect(UNCLEAR, &["clocks may be 5s apart"]);
    check(&log("who=WHO op=OP", "released", 8_000), "").expect(UNCLEAR, &["has no time"]);
    let counted = "t=0 who=a op=acquired\nt=8 who=b op=acquired\nt=12 who=a op=released\n";
    check(counted, "").expect(UNCLEAR, &["--time-unit"]);
    check(counted, "--time-unit s").expect(1, &[OVERLAP]);
}

#[test]
fn a_guess_that_decides_the_verdict_is_asked() {
    let routes =
        |millis, form: &str| log(form, "released", millis).replace("/a", "/buy").replace("/b", "/refund");
    for (form, answer) in [
        (r#"ts=TIME owner=WHO job=orders resource=WHO msg="lock OP""#, "--field lock=job"),
        (r#"ts=TIME owner=WHO resource="POST /WHO" op=OP"#, "--field lock=none"),
        ("TIME INFO [web-WHO] Lock OP for request-WHO", "--field lock=none"),
    ] {
        check(&routes(13_000, form), "").expect(UNCLEAR, &["no lock had a second owner"]);
        check(&routes(13_000, form), answer).expect(0, &[]);
        check(&routes(8_000, form), "").expect(254, &["depends on a guess", answer]);
        check(&routes(8_000, form), answer).expect(1, &["overlap for 4s"]);
    }
    let (logged, received) = (log("time=TIME who=WHO op=OP", "releasing", 13_000), "ts=2026-03-10T12:00");
    let lines = logged.lines().zip([0, 12, 8, 20, 30, 31]);
    let late: String = lines.map(|(line, second)| format!("{line} {received}:{second:02}Z\n")).collect();
    check(&late, "").expect(254, &["--field t=ts"]);
    // Two locks that both owners use are no overlap, but the id of a request excuses none.
    let jobs =
        ["a x acquired", "b y acquired", "a x released", "b y released", "a y acquired", "a y released"];
    let line = |(second, event): (usize, &&str)| {
        let [who, job, op] = event.split(' ').collect::<Vec<_>>()[..] else { panic!("{event}") };
        format!("ts=2026-03-10T12:00:{:02}Z owner={who} job={job} msg=\"lock {op}\"\n", 4 * second)
    };
    let text: Vec<String> = jobs.iter().enumerate().map(line).collect();
    check(&text.concat(), "").expect(254, &["--field lock=job"]);
    check(&text.concat(), "--field lock=job").expect(0, &[]);
    check(&text[..4].concat(), "").expect(1, &[OVERLAP]);
}

#[test]
fn a_field_may_say_that_a_call_failed() {
    for flag in ["success=false", "ok=0", "status=timeout", "error=busy", "accepted=false"] {
        let failed = format!("ts=2026-03-10T12:00:05Z who=b lock=orders op=acquired {flag}\n");
        let name = flag.split('=').next().unwrap();
        check(&(log(FIELDS, "released", 13_000) + &failed), "").expect(0, &[&format!("`{name}` says that")]);
    }
    for word in ["Denied", "lock_acquire_failed"] {
        let failed = format!("ts=2026-03-10T12:00:05Z who=b lock=orders event={word}\n");
        check(&(log(FIELDS, "released", 13_000) + &failed), "").expect(0, &["7 events"]);
    }
    let of_the_work = log(FIELDS, "released", 8_000).replace("released", "released status=failed");
    check(&of_the_work, "").expect(1, &[OVERLAP]);
}

#[test]
fn one_name_on_two_hosts_is_two_owners() {
    let form = "ts=TIME host=WHO worker=w-1 event=OP";
    check(&log(form, "released", 8_000), "").expect(1, &["a/w-1 and b/w-1 overlap for 4s"]);
    let handed_on = log(FIELDS, "released", 13_000).replace("op=acquired", "op=acquired host=web");
    check(&handed_on.replace("op=released", "op=released host=batch"), "").expect(0, &[]);
}

#[test]
fn two_leaders_of_client_go_show_in_the_logs_of_their_pods() {
    let line = |second: u32, text: &str| {
        format!("I0310 12:00:{second:02}.000000       1 leaderelection.go:260] {text}\n")
    };
    let old =
        line(0, "successfully acquired lease shop/l") + &line(20, "failed to renew lease shop/l: timed out");
    let new = |second| {
        line(1, "attempting to acquire leader lease shop/l...")
            + &line(second, "successfully acquired lease shop/l")
    };
    check_files(&[&old, &new(25)], "").expect(0, &[]);
    check_files(&[&old, &new(16)], "")
        .expect(1, &["a.log/pid 1 and b.log/pid 1 overlap for 4s", "I0310 12:00:16.000000"]);
}

#[test]
fn the_times_of_spreadsheets_are_read_and_shown_as_written() {
    for (form, shown) in [("MINUTES,WHO,OP", "00:08.0"), ("DAYS,WHO,OP", "46091.500092593")] {
        let table = |millis| format!("Time,Owner,Event\n{}", log(form, "released", millis));
        check(&table(13_000), "").expect(0, &[]);
        check(&table(8_000), "").expect(1, &["a and b overlap for ", shown]);
    }
    let next_hour = "Time,Owner,Event\n59:58.0,a,acquired\n00:02.0,a,released\n";
    check(next_hour, "").expect(254, &["has no hour", "--order lines"]);
}

#[test]
fn a_pattern_reads_what_no_word_explains() {
    let text = log("TIME WHO OP orders", "left", 8_000).replace("acquired", "entered");
    check(&text, "").expect(254, &["--pattern '(?<who>\\S+) (?<acquired>entered) (?<lock>\\S+)'"]);
    let pattern = r"--pattern (?<who>\w)\s(?<op>\w+)\s(?<lock>\w+)$";
    check(&text, &format!("{pattern} --op acquired=entered --op released=left")).expect(1, &[OVERLAP]);
    check(&text, "--pattern (?<acquired>went)").expect(254, &["matches no line"]);
    check(&text, "--pattern (?<acquired>went").expect(254, &["unclosed group"]);
}

#[test]
fn a_release_that_is_announced_for_later_counts_from_then() {
    // The clock of the log is an hour ahead of UTC.
    let task = |zone: &str, start: u32, least: u32| {
        let line = |text: String| {
            format!("2026-03-10T13:00:{start:02}.100{zone} DEBUG 1 --- [main] n.j.s.Executor : {text}\n")
        };
        line("Locked 'mail', lock will be held at most until 2026-03-10T12:09:00Z".to_owned())
            + &line(format!(
                "Task finished, lock 'mail' will be released at 2026-03-10T12:00:{:02}Z",
                start + least
            ))
    };
    for zone in ["+01:00", ""] {
        let first = task(zone, 0, 20) + &task(zone, 45, 9);
        let with = |start| check_files(&[&first, &task(zone, start, 10)], "");
        with(5).expect(1, &["overlap"]);
        with(25).expect(0, &["holds"]);
    }
    let own =
        r"--pattern (?<who>\w)\s(?<acquired>in) --pattern (?<who>\w)\s(?<released>out)\sat\s(?<until>\S+)";
    for (end, code) in [("02", 0), ("30", 1)] {
        let lines = [
            ("00", "a in"),
            ("01", "a out at 2026-03-10T12:00:ENDZ"),
            ("09", "b in"),
            ("40", "b out at 2026-03-10T12:00:41Z"),
        ];
        let text = lines.map(|(at, text)| format!("2026-03-10T12:00:{at}Z {text}\n")).concat();
        check(&text.replace("END", end), own).expect(code, &[]);
    }
}

#[test]
fn the_clocks_of_two_hosts_may_differ_in_one_file_as_in_two() {
    for (form, options) in [
        ("ts=TIME host=pod-WHO who=WHO lock=orders op=OP", ""),
        ("ts=TIME pod=pod-WHO lock=orders op=OP", "--field who=pod"),
        ("TIME web-WHO1 INFO Lock orders OP by WHO", ""),
    ] {
        for (acquired, code) in [(11_999, UNCLEAR), (8_000, 1), (12_001, 0)] {
            let joined = log(form, "releasing", acquired);
            let (of_a, of_b): (Vec<_>, Vec<_>) =
                joined.split_inclusive('\n').partition(|it| it.contains("-a"));
            check_files(&[&of_a.concat(), &of_b.concat()], options).expect(code, &[]);
            check(&joined, options).expect(code, &[]);
        }
    }
    check(&log("ts=TIME host=pod who=WHO lock=orders op=OP", "releasing", 11_999), "").expect(1, &[]);
}

#[test]
fn a_log_in_which_no_lock_has_two_owners_does_not_hold() {
    let apart = log("ts=TIME who=WHO lock=of-WHO op=OP", "released", 8_000);
    let text = check(&apart, "").expect(UNCLEAR, &["no lock had a second owner"]);
    assert!(!text.contains("holds"), "{text}");
    check(&format!("{apart}ts=2026-03-10T12:00:32.000Z who=b lock=of-a op=acquired\n"), "")
        .expect(0, &["holds"]);
}
