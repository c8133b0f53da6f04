//! Bytes that are not text are refused in a name or value that is used, and are harmless elsewhere.

use crate::support::{CommandOutput, TempProject};
use fencepost_model::bad_bytes::CAUSE;

/// Runs a command among these files, which are saved in Latin-1.
fn run(files: &[(&str, &str)], args: &str) -> CommandOutput {
    let project = TempProject::new();
    for (name, text) in files {
        project.write(name, Vec::from_iter(text.chars().map(|letter| letter as u8)));
    }
    project.run(args)
}

#[track_caller]
fn assert_refused(output: CommandOutput, line: &str) {
    let text = output.expect(254, &[]);
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    assert!(text.contains(line) && text.contains(CAUSE), "{text}");
}

#[test]
fn in_a_scenario() {
    let commented = format!("# Für Bestellungen\ntitle = 'a'\n{}", super::BROKEN);
    run(&[("a.toml", &commented)], "run a.toml --seeds 3").expect(1, &["3 runs"]);
    assert_refused(run(&[("a.toml", &commented)], "run a.toml --seeds 3 --accept-weaker"), "line 1");
    assert_refused(run(&[("a.toml", &commented.replace("'a'", "'Für'"))], "run a.toml"), "line 2");
}

#[test]
fn a_job_file_with_them_is_still_listed() {
    let files = [("lock.toml", "lock = 'redis'\njob.gate = 'für'\n")];
    run(&files, "list jobs").expect(0, &["lock.toml"]);
    assert_refused(run(&files, "compare lock.toml"), "line 2");
}

#[test]
fn in_the_configuration_of_an_application() {
    let compare = |key: &str| {
        // `sql-row` has no lease, so its refusal shows the value that was read.
        let job = format!(
            "lock = 'sql-row'\njob.lease = {{ from = 'a.properties', key = \"{key}\", default = '5s' }}"
        );
        let properties = "# Größe\nname=Müller\nlease=30s\nwait=30µs\nlänge=30s\n";
        run(&[("lock.toml", &job), ("a.properties", properties)], "compare lock.toml")
    };
    compare("lease").expect(254, &["30s"]);
    assert_refused(compare("wait"), "line 4");
    assert_refused(compare(r"l\u00e4nge"), "line 5");
}

#[test]
fn in_a_log_of_pauses() {
    let compare = |log: &str| {
        // The lease is refused only after the log has been read.
        let job = "lock = 'sql-row'\njob.lease = '30s'\nenvironment.pause.from = 'pauses'";
        run(&[("lock.toml", job), ("pauses", log)], "compare lock.toml")
    };
    let pause = "[0.100s][info][gc] GC(0) Pause Remark 24M->4M(256M) 1.000ms\n";
    for log in
        ["host,pause_ms\nköln,12\n", "# Köln\n12ms\n", &format!("5 ° in Köln\nMär 1 köln java: {pause}")]
    {
        compare(log).expect(254, &["`job.lease 30s`"]);
    }
    assert_refused(compare("12ms\n13µs\n"), "line 2");
    assert_refused(compare("12µs\n13µs\n"), "line 1");
    assert_refused(compare("id,Pause (µs)\n1,12\n"), "line 1");
    assert_refused(compare(&format!("{pause}{}", pause.replace("1.000", "1\u{a0}234.000"))), "line 2");
}

#[test]
fn in_a_history() {
    let check = |form: &str, name: &str, options: &str| {
        let line = |(time, op)| form.replace('T', time).replace("OP", op).replace("NAME", name) + "\n";
        let header = if form.starts_with("T,") { "t,who,lock,op,note" } else { "café" };
        let log = [("10:00:01", "acquired"), ("10:00:02", "released")].map(line).concat();
        run(&[("a.log", &format!("{header}\n{log}"))], &format!("check a.log {options}"))
    };
    for (form, options) in [
        (r#"{"t": "T", "who": "NAME", "lock": "a", "op": "OP", "note": "é"}"#, ""),
        ("t=T who=a lock=NAME op=OP note=é", ""),
        ("T,NAME,a,OP,é", ""),
        ("T INFO worker-1 OP lock 'NAME'", ""),
        ("T NAME OP", r"--pattern (?<who>\w+)\s(?<op>acquired|released)"),
    ] {
        check(form, "mueller", options).expect(2, &["2 events", "no lock had a second owner"]);
        assert_refused(check(form, "müller", options), "2");
    }
}

#[test]
fn in_a_history_of_jepsen() {
    let check = |value: &str| {
        let call =
            |kind| format!("{{:process 0, :type :{kind}, :f :write, :value \"{value}\", :note \"é\"}}\n");
        run(&[("a.edn", &format!("; café\n{}{}", call("invoke"), call("ok")))], "check a.edn")
    };
    check("cafe").expect(0, &[]);
    assert_refused(check("café"), "2");
}

#[test]
fn in_the_files_of_a_project() {
    let new_try = |text| run(&[("Procfile", text)], "new try");
    new_try("# café\nweb: node server.js\n").expect(0, &["node server.js"]);
    assert_refused(new_try("\nweb: node café.js\n"), "line 2 of Procfile");
}
