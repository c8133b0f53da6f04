//! Tests that bad input gives a clear message and exit code 254, and leaves no partial files.

use crate::support::{CommandOutput, TempProject};
use std::fs;

/// Runs a command that has to fail without output, and returns its error message, which has to contain `part`.
fn refused(project: &TempProject, args: &str, part: &str) -> String {
    let output = project.run(args);
    let text = output.expect(254, &[part, "help: "]);
    assert!(output.stdout.is_empty() && text.starts_with("error") && !text.contains("panicked"), "{text}");
    text
}

/// Writes a scenario and returns the error message, the same from `run` and `replay`.
fn scenario_error(text: &[u8], part: &str) -> String {
    let project = TempProject::new();
    project.write("bad.toml", text);
    let message = refused(&project, "run bad.toml", part);
    assert_eq!(refused(&project, "replay bad.toml", part), message);
    message
}

#[test]
fn the_error_points_at_the_bad_line() {
    for (line, message) in [
        ("lenght = '3s'", "unknown key `lenght`"),
        ("length = '5 parsecs'", "unknown time unit"),
        ("length = '-5s'", "negative"),
        ("length = '99999999999999999999999999h'", "`length` is not a time"),
        ("seeds = 99999999999999999999999999", "`seeds` is out of range"),
        ("seeds = -3", "`seeds` is out of range"),
        ("seeds = nan", "`seeds` takes"),
        ("clients.count = 0", "`count` is out of range"),
        ("locks = ['redos']", "did you mean `redis`?"),
        ("variant.a = { lock = 'redos' }", "did you mean `redis`?"),
        ("variant.a = { lock = 'redis', gate = 'token' }", "hands out none"),
        ("variant.a = { lock = 'redis', settings = { tll = '1s' } }", "`tll`"),
        ("variant.a = { lock = 'redis', settings = { ttl = '1 kg' } }", "`ttl`"),
        ("fault = [{ at = '1s', kill = { who = 'c9' } }]", "unknown target `c9`"),
        ("fault = [{ at = '1s', kill = { who = 'redis-7' } }]", "unknown target `redis-7`"),
        ("fault = [{ at = '1s', kill = { who = 'leeder' } }]", "unknown target `leeder`"),
        ("fault = [{ at = '1s', pause = { who = 'c1', hold = '3' } }]", "`hold`"),
        ("expect.always = ['exclusive-grnat']", "did you mean `exclusive-grant`?"),
        ("title = 'twice'", "duplicate key"),
    ] {
        let locks = if line.contains("lock") { "" } else { "locks = ['redis']\n" };
        let text = scenario_error(format!("title = 'bad'\n{locks}{line}\n").as_bytes(), message);
        assert!(text.contains("bad.toml:"), "{line}: {text}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn empty_binary_and_deeply_nested_files_are_refused() {
    let noise: Vec<u8> = (0..300_000_u32).map(|n| (n.wrapping_mul(2_654_435_761) >> 13) as u8).collect();
    let brackets = format!("title = 'deep'\nlocks = {}", "[".repeat(200_000));
    let closed = format!("{brackets}{}", "]".repeat(200_000));
    let dots = format!("{}a = 1", "a.".repeat(200_000));
    for (text, expected) in [
        (&b""[..], "the file is empty"),
        (b"  \n\n", "the file is empty"),
        (&noise, "error"),
        (&[0; 4096], "error"),
        (&[0xff, 0xfe, b't', 0], "error"),
        (brackets.as_bytes(), "nested too deeply"),
        (closed.as_bytes(), "nested too deeply"),
        (dots.as_bytes(), "nested too deeply"),
    ] {
        let message = scenario_error(text, expected);
        assert!(message.len() < 20_000, "the message has {} bytes", message.len());
    }
}

/// A 100 MB scenario file is rejected by its size, without being read.
#[test]
fn a_file_of_100_mb_is_refused_at_once() {
    let project = TempProject::new();
    let file = fs::File::create(project.path("bad.toml")).unwrap();
    file.set_len(100_000_000).expect("a sparse file needs no space");
    refused(&project, "run bad.toml", "100000000 bytes are too many for a scenario");
}

#[test]
fn unknown_names_and_missing_files_are_reported() {
    let project = TempProject::new();
    fs::create_dir(project.path("empty")).unwrap();
    project.write("plan.json", "[".repeat(200_000));
    for (args, message) in [
        ("run no/such/folder", "no scenario, file or folder is called `no/such/folder`"),
        ("run missing.toml", "no scenario, file or folder is called `missing.toml`"),
        ("run empty", "`empty` holds no scenario"),
        ("run smoke --lock redos", "did you mean `redis`?"),
        ("run smoke --scenario smok", "did you mean `smoke`?"),
        ("replay smoke/plian@0", "no variant is called `plian`"),
        ("replay smoke/redis@-1", "`-1` is not a seed"),
        ("replay smoke/redis@99999999999999999999", "`99999999999999999999` is not a seed"),
        ("replay plan.json", "`plan.json` holds no plan"),
        ("check missing.jsonl", "`missing.jsonl` cannot be read"),
        ("explain fencign", "did you mean `fencing`?"),
    ] {
        refused(&project, args, message);
    }
}

/// A fault that targets a server role which this lock lacks is reported as "not offered", not as an error.
#[test]
fn a_known_role_that_a_lock_lacks_is_not_offered() {
    let project = TempProject::new();
    let text = "title = 'lacking'\nlength = '1s'\nseeds = 2\nlocks = ['none']\n\
                fault = [{ at = '500ms', kill = { who = 'store' } }]\n\
                expect.broken.none = ['exclusive-belief']\n\
                expect.may-break.none = ['exclusive-effect', 'no-lost-update']\n";
    project.write("lacking.toml", text);
    project.run("run lacking.toml -v").expect(2, &["kill 0 fired, 2 not offered"]);
}

/// If a file cannot be written, the command says so before it runs anything.
#[test]
fn an_unwritable_output_leaves_no_file() {
    let project = TempProject::new();
    project.write("taken.toml", "mine");
    for args in [
        "replay trivial/never@0 --svg missing/lanes.svg",
        "replay trivial/never@0 --svg .",
        "new mine --out .",
        "new mine --out taken.toml",
        "new mine --out taken.toml/below.toml",
        "new ../mine",
    ] {
        let text = refused(&project, args, "error");
        assert_eq!(project.file_count(), 1, "{args:?} left a file behind: {text}");
    }
    assert_eq!(project.read("taken.toml"), "mine");
}

#[test]
#[cfg(target_os = "linux")]
fn a_full_disk_is_reported() {
    for args in ["list", "run trivial --seeds 2", "explain redis"] {
        let full = fs::OpenOptions::new().write(true).open("/dev/full").expect("Linux has /dev/full");
        let output = CommandOutput::of(TempProject::new().command(args).stdout(full));
        output.expect(254, &["error: standard output cannot be written"]);
    }
}
