//! Tests `fencepost check` on histories as people log them.

use crate::support::{BINARY, CommandOutput, TempProject, command_in};

const START: i64 = 1_763_640_000_000;
const JSON: &str = r#"{"t": MS000000, "who": "WHO", "lock": "orders", "op": "OP"}"#;
const MILLIS: &str = r#"{"t": MS, "who": "WHO", "lock": "orders", "op": "OP"}"#;
const OVERLAP: &str = "overlap for 2s";

/// The lines of an owner that asks for the lock at `from` and releases it at `until`, in milliseconds.
fn tenure(form: &str, who: &str, from: i64, until: i64) -> Vec<(i64, String)> {
    let line = |(millis, op): (i64, &str)| {
        let time = format!("{:02}.{:03}", millis / 1_000, millis % 1_000);
        let line = form.replace("MS", &(START + millis).to_string()).replace("SS", &time);
        (millis, line.replace("REL", &millis.to_string()).replace("WHO", who).replace("OP", op) + "\n")
    };
    [(from, "acquiring"), (from + 4, "acquired"), (until, "releasing"), (until + 10, "released")]
        .map(line)
        .into()
}

fn joined(lines: &[(i64, String)]) -> String {
    lines.iter().map(|(_, line)| line.as_str()).collect()
}

/// A log in which `a` and `b` overlap for two seconds.
fn overlap(form: &str) -> String {
    let mut lines = [tenure(form, "a", 0, 3_004), tenure(form, "b", 1_000, 4_000)].concat();
    lines.sort();
    joined(&lines)
}

fn in_turns(form: &str) -> String {
    joined(&[tenure(form, "a", 0, 900), tenure(form, "b", 1_000, 4_000)].concat())
}

fn check(text: impl AsRef<[u8]>, options: &str) -> CommandOutput {
    check_files(&[text], options)
}

fn check_files(texts: &[impl AsRef<[u8]>], options: &str) -> CommandOutput {
    let project = TempProject::new();
    let names = &["a.log", "b.log"][..texts.len()];
    names.iter().zip(texts).for_each(|(name, text)| project.write(name, text));
    CommandOutput::of(project.command(&format!("check {} {options}", names.join(" "))).env("COLUMNS", "200"))
}

#[test]
fn the_logs_of_two_machines_are_merged_by_time() {
    let (a, b) = (joined(&tenure(JSON, "a", 0, 3_004)), joined(&tenure(MILLIS, "b", 1_000, 4_000)));
    check(format!("{a}{b}"), "").expect(1, &[OVERLAP, "lines 2, 6 and 3", "sorted by their times"]);
    check_files(&[&a, &b], "").expect(1, &[OVERLAP, "a.log:2, b.log:2 and a.log:3"]);
    let json = check_files(&[&a, &b], "--format json").stdout;
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    let event = &json["properties"][0]["events"][1];
    assert_eq!((event["file"].as_str(), event["line"].as_u64()), (Some("b.log"), Some(2)));
    check(format!("{a}{b}"), "--order lines").expect(0, &["as --order says"]);
    check(format!("{}{b}", &a[..a.len() - 30]), "--lease none")
        .expect(1, &[OVERLAP, "line 4: a line is cut off"]);
    check(&a, "./a.log").expect(254, &["named twice"]);
    // Each machine has one clock, but together they have two.
    let header = "{\"history\": \"fencepost\", \"version\": 1, \"clocks\": \"one\"}\n";
    check(format!("{header}{a}{header}{b}"), "").expect(1, &[OVERLAP, "exclusive-belief   not offered"]);
}

#[test]
fn jepsen_files_are_merged_by_time_too() {
    let edn = |process, from, until| {
        let text = joined(&tenure("{:time REL000000 :process WHO OP}", process, from, until));
        let text =
            text.replace("acquiring", ":type :invoke :f :try_acquire").replace("acquired", ":type :ok");
        text.replace("releasing", ":type :invoke :f :release").replace("released", ":type :ok")
    };
    let (a, b) = (edn("0", 0, 3_004), edn("1", 1_000, 4_000));
    check(format!("[{a}]\n[{b}]"), "--model owned-mutex").expect(1, &[OVERLAP]);
    check_files(&[&a, &b], "--model owned-mutex").expect(1, &[OVERLAP]);
    check_files(&[&a, &a], "--model owned-mutex").expect(254, &["b.log:1", "same process"]);
}

#[test]
fn equal_times_of_two_machines_show_no_order() {
    let (a, b) = (joined(&tenure(MILLIS, "a", 0, 1_004)), joined(&tenure(MILLIS, "b", 1_000, 4_000)));
    for files in [[&a, &b], [&b, &a]] {
        let output = check_files(&files, "");
        assert!(output.code > 1 && output.stdout.contains("equal times do not show"), "{}", output.stdout);
    }
}

/// The logs of `a`, which releases the lock at 3 s, and of `b`, which has got it this many milliseconds before.
fn early_handover(overlap: i64) -> [String; 2] {
    [joined(&tenure(MILLIS, "a", 0, 3_000)), joined(&tenure(MILLIS, "b", 2_996 - overlap, 5_000))]
}

#[test]
fn an_overlap_that_ordinary_clocks_explain_is_unclear() {
    let small = early_handover(2);
    check_files(&small, "").expect(2, &["possibly a and b overlap for 2ms", "100ms apart", "--clock-error"]);
    check_files(&small, "--clock-error 1ms").expect(1, &[]);
    check_files(&small, "--clock-error 0s").expect(1, &[]);
    check(small.concat(), "").expect(2, &["100ms apart"]);
    let short_then_long = [joined(&tenure(MILLIS, "a", 0, 3_000)), joined(&tenure(MILLIS, "b", 10, 20))];
    check_files(&short_then_long, "").expect(2, &["100ms apart"]);
    check_files(&early_handover(800), "").expect(1, &["overlap for 800ms"]);
    check_files(&early_handover(-2), "").expect(0, &[]);
}

#[test]
fn clocks_excuse_neither_a_long_overlap_nor_one_on_a_single_machine() {
    let [a, b] = early_handover(2);
    let later = |who, from| joined(&tenure(MILLIS, who, from, from + 3_000));
    let after_a_small_one = [a.clone() + &later("a", 10_000), b.clone() + &later("b", 11_000)];
    check_files(&after_a_small_one, "").expect(1, &["overlap for 1s 996ms"]);
    check_files(&[later("a", 10_000), later("b", 10_010)], "").expect(1, &[]);
    check_files(&[a + &b, later("c", 10_000)], "").expect(1, &["overlap for 2ms"]);
}

#[test]
fn the_unit_of_time_is_inferred_or_asked_for() {
    let dies = |form| joined(&[&tenure(form, "a", 0, 0)[..2], &tenure(form, "b", 12_000, 13_000)].concat());
    check(dies(MILLIS), "--lease 10s").expect(0, &["milliseconds since 1970"]);
    check(dies(MILLIS), "--lease 13s").expect(1, &[]);
    check(overlap(MILLIS), "--lease 10s --clock-error 50ms").expect(1, &["overlap for certain for 2s"]);
    let relative = dies("t=REL who=WHO op=OP");
    check(&relative, "--lease 10s").expect(254, &["--time-unit"]);
    check(&relative, "--lease 10s --time-unit ms").expect(0, &[]);
    check(dies("t=REL000000 who=WHO op=OP"), "--lease 10s").expect(0, &[]);
    // Nanoseconds after 20 days of uptime have the size of a date in microseconds.
    let uptime = dies("t=1763600SS000000 who=WHO op=OP").replace("1763600", "17636").replace('.', "");
    check(&uptime, "--lease 13s").expect(254, &["--time-unit"]);
    check(format!("{{\"history\": \"fencepost\", \"version\": 1}}\n{uptime}"), "--lease 13s").expect(1, &[]);
}

#[test]
fn ordinary_logs_are_read() {
    let plain = overlap(JSON);
    let utf16: Vec<u8> = format!("\u{feff}{plain}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    check(utf16, "").expect(1, &[OVERLAP]);
    check([b"caf\xe9\n", plain.as_bytes()].concat(), "").expect(1, &[OVERLAP]);
    for (text, note) in [
        (overlap(r#"{"t": "2025-11-20T13:00:SS+01:00", "who": "WHO", "op": "OP"}"#), "JSON Lines"),
        (overlap(r#"{"t": 17636400SS, "who": "WHO", "op": "OP"}"#), "seconds since 1970"),
        (plain.replace("\"a\"", "97").replace("\"b\"", "98"), "97 and 98"),
        (format!("{{\"msg\":\"starting\"}}\n{plain}Traceback (most recent call last):\n"), "2 other lines"),
        (plain[..plain.len() - 25].to_owned(), "line 8: a line is cut off"),
        (format!("t;who;op\r\n{}", overlap("MS;WHO;OP\r")), "CSV"),
        (overlap(r#"2025-11-20 13:00:SS INFO {"who": "WHO", "op": "OP"}"#), "time stamp before each event"),
        (plain.replace('\n', "\r"), "lines 2, 4 and 5"),
        (overlap("t=MS host=h thread=WHO op=OP"), "process or thread is taken"),
    ] {
        check(text, "").expect(1, &[OVERLAP, note]);
    }
    check(overlap("t=MS who=WHO key=order:WHO op=OP"), "")
        .expect(2, &["`key` is read as `lock`", "2 objects", "no lock had a second owner"]);
    let alike = overlap("t=MS who=WHO lock=WHO op=OP").replace("lock=b", "lock=A");
    check(alike, "").expect(2, &["`a` and `A` look alike"]);
}

/// Each question names an option, and that option answers it.
#[test]
fn what_is_not_certain_is_asked() {
    let turns = in_turns(JSON);
    let mixed_zones =
        overlap("t=2025-11-20T13:00:SSZWHO who=WHO op=OP").replace("Za", "+01:00").replace("Zb", "");
    let unknown_time = joined(
        &[tenure("seen=MS who=WHO op=OP", "a", 0, 3_004), tenure("seen=MS who=WHO op=OP", "b", 1_000, 4_000)]
            .concat(),
    );
    for (text, cause, answer, code) in [
        (overlap("t=MS agent=WHO op=OP"), "no `who`", "--field who=agent", 1),
        (overlap("t=MS site=h slot=WHO op=OP"), "no `who`", "--field who=site+slot", 1),
        (overlap("t=MS client=x worker=WHO op=OP"), "may be its `who`", "--field who=worker", 1),
        (overlap("t=MS who=WHO op=OP token=f3a9"), "not a whole number", "--field token=none", 1),
        (overlap(JSON).replace("acquired", "got"), "no op `got`", "--op acquired=got", 1),
        (format!("{turns}who=a op=ping\n"), "no op `ping`", "--op skip=ping", 0),
        (format!("{turns}INFO c acquired the lock\n"), "a.log:9: this may be an event", "--skip INFO", 0),
        (
            format!("{{\"who\": \"c\", \"op\": \"acq\n{turns}"),
            "a.log:1: it looks like an event",
            "--skip \"c\"",
            0,
        ),
        (overlap("t=MS who=WHO op=OP") + "who=a op=write key=x\n", "others do not", "--field lock=none", 1),
        (overlap("01/02/2025 13:00:SS who=WHO op=OP"), "may be the month", "--date-order dmy", 1),
        (mixed_zones, "has no zone", "--time-zone +01:00", 1),
        (unknown_time, "`seen` looks like a time", "--field t=seen", 1),
        (format!("t,who,op\n{}", overlap("1.76364E+18,WHO,OP")), "is rounded", "--order lines", 1),
        (turns.replace("1763640001004", "1763640000990"), "ends before it begins", "--order lines", 0),
    ] {
        check(&text, "").expect(254, &[cause, answer.split(' ').next().unwrap()]);
        check(&text, answer).expect(code, &[]);
    }
    let local = |hour, who| joined(&tenure(&format!("2025-11-20 {hour}:00:SS who=WHO op=OP"), who, 0, 900));
    check_files(&[local(12, "a"), local(13, "b")], "").expect(254, &["differ in zone", "--order times"]);
    check_files(&[local(12, "a"), local(13, "b")], "--order times").expect(0, &[]);
}

#[test]
fn a_line_that_may_be_an_event_prevents_holds() {
    let turns = in_turns(JSON);
    for (text, cause) in [
        (format!("{turns}{{\"op\": \"acquired\", \"who\": \"c"), "cut off"),
        (format!("{turns}1763640002000,c,orders,acquired\n"), "may be an event"),
        (format!("{turns}{{:process 0, :type :ok, :f :acquire}}\n"), "Jepsen"),
        (format!("{turns}who=c op=acquired op=released\n"), "several ops"),
        (format!("t,who,op\n1,a,\"acquiring\n{}", in_turns("MS,WHO,OP")), "never closed"),
        (format!("t,who,op\n{}", in_turns("MS,5,WHO,OP")), "4 cells"),
        (format!("{turns}{}", turns.replace('"', "\"\0")), "zero bytes"),
    ] {
        check(text, "").expect(254, &[cause]);
    }
    check_files(&[&*turns, "nothing of use\n"], "").expect(254, &["b.log:1: there is no event"]);
    check_files(&[&*turns, "who=c op=acquired lock=orders\n"], "")
        .expect(254, &["b.log:1: there is no time"]);
    check(format!("{}INFO c acquired the lock\n", overlap(JSON)), "")
        .expect(1, &["line 9: this may be an event"]);
}

#[test]
fn names_stay_text() {
    let name = format!(r"WHO\u001b[2J\n::error::x\u009b {}", "::error::y ".repeat(30));
    let text = overlap(&format!(r#"{{"t": MS, "who": "{name}", "lock": "l", "op": "OP"}}"#));
    let project = TempProject::new();
    for (text, code) in [(text.clone(), 1), (text.replace("acquired", r"\u001b[2J\n::error::x"), 254)] {
        project.write("a.log", text);
        let mut command = project.command("check a.log");
        let shown = CommandOutput::of(command.env_remove("NO_COLOR").env("CLICOLOR_FORCE", "1"))
            .expect(code, &["[2J"]);
        assert!(!shown.contains("\x1b[2J") && !shown.contains('\u{9b}'), "{shown:?}");
        assert!(shown.lines().all(|line| !line.trim_start().starts_with("::")), "{shown}");
    }
}

/// Runs a shell script in which `$0` is fencepost.
#[cfg(target_os = "linux")]
fn shell(project: &TempProject, script: &str) -> CommandOutput {
    CommandOutput::of(command_in(project.path(""), "sh", "-c").args([script, BINARY]))
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs shell"]
fn pipes_are_sorted_and_devices_are_refused() {
    let project = TempProject::new();
    project.write("a.log", joined(&tenure(JSON, "a", 0, 3_004)));
    project.write("b.log", joined(&tenure(JSON, "b", 1_000, 4_000)));
    shell(&project, "cat a.log b.log | \"$0\" check -").expect(1, &[OVERLAP]);
    shell(&project, "cat b.log a.log | \"$0\" check /dev/stdin").expect(1, &[OVERLAP]);
    project.run("check /dev/zero").expect(254, &["zero bytes"]);
}

/// The limit on memory allows 1 kB for each name, as a million names in 1 GB do.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs shell"]
fn each_order_may_have_a_lock_of_its_own() {
    let project = TempProject::new();
    let order = |n: u64| {
        let t = 1_763_640_000_000 + 10 * n;
        format!("{t},a,order:{n},acquired\n{},a,order:{n},released\n", t + 5)
    };
    let orders = String::from_iter((0..110_000).map(order));
    project.write("a.csv", format!("t,who,lock,op\n{orders}1763650000000,b,order:7,acquired\n"));
    shell(&project, "ulimit -d 110000; \"$0\" check a.csv --clock-error 1ms").expect(0, &["110000 objects"]);
}
