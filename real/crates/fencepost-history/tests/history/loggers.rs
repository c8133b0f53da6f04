//! Runs the loggers for other languages, and reads what they write.

use super::reading::events;
use fencepost_history::read::Format;
use fencepost_history::{Action, Phase};
use std::path::{Path, PathBuf};
use std::process::Command;

fn loggers() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("loggers")
}

fn scratch(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("loggers-{name}"));
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

fn run(command: &mut Command) {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
}

fn read_back(file: &Path) {
    let text = std::fs::read(file).unwrap();
    let events = events(&text, None).unwrap_or_else(|refusal| panic!("{refusal:?}"));
    let shown: Vec<_> = events.iter().map(|event| (event.action, event.phase, event.token)).collect();
    let expected = [
        (Action::Acquire, Phase::Invoke, None),
        (Action::Acquire, Phase::Ok, Some(33)),
        (Action::Release, Phase::Invoke, None),
    ];
    assert_eq!(shown, expected);
    // 2020-01-01, in nanoseconds.
    assert!(events.iter().all(|event| event.stamp.at.is_some_and(|at| at > 1_577_836_800_000_000_000)));
    assert!(events.windows(2).all(|pair| pair[0].stamp.at <= pair[1].stamp.at));
}

#[test]
#[ignore = "needs python3"]
fn python() {
    let file = scratch("python").join("history.jsonl");
    let program = "import sys; from fencepost_log import FencepostLog; log = FencepostLog(sys.argv[1], 'pod \"3\"'); \
                   log.log('acquiring', 'orders'); log.log('acquired', 'orders', 33); log.log('releasing', 'orders')";
    let mut python = Command::new("python3");
    python.env("PYTHONDONTWRITEBYTECODE", "1").env("PYTHONPATH", loggers());
    run(python.args(["-c", program]).arg(&file));
    read_back(&file);
}

#[test]
#[ignore = "needs javac"]
fn java() {
    let folder = scratch("java");
    let main = "public class Main { public static void main(String[] a) throws Exception {
        FencepostLog log = new FencepostLog(a[0], \"pod \\\"3\\\"\");
        log.log(\"acquiring\", \"orders\", 0); log.log(\"acquired\", \"orders\", 33); log.log(\"releasing\", \"orders\", 0); } }";
    std::fs::write(folder.join("Main.java"), main).unwrap();
    let mut javac = Command::new("javac");
    run(javac.arg("-d").arg(&folder).arg(folder.join("Main.java")).arg(loggers().join("FencepostLog.java")));
    let file = folder.join("history.jsonl");
    run(Command::new("java").arg("-cp").arg(&folder).arg("Main").arg(&file));
    read_back(&file);
}

#[test]
#[ignore = "needs go"]
fn search() {
    let folder = scratch("go");
    std::fs::create_dir(folder.join("fencepostlog")).unwrap();
    std::fs::copy(loggers().join("fencepostlog.go"), folder.join("fencepostlog/log.go")).unwrap();
    std::fs::write(folder.join("go.mod"), "module history\n\ngo 1.20\n").unwrap();
    let main = "package main\n\nimport (\n\t\"history/fencepostlog\"\n\t\"os\"\n)\n\nfunc main() {
\tfile, _ := os.Create(os.Args[1])
\tlog := fencepostlog.Log{Who: \"pod 3\", File: file}
\tlog.Log(\"acquiring\", \"orders\", 0)\n\tlog.Log(\"acquired\", \"orders\", 33)\n\tlog.Log(\"releasing\", \"orders\", 0)\n}\n";
    std::fs::write(folder.join("main.go"), main).unwrap();
    let file = folder.join("history.jsonl");
    run(Command::new("go").current_dir(&folder).args(["run", "."]).arg(&file));
    read_back(&file);
}

#[path = "../../loggers/fencepost_log.rs"]
mod fencepost_log;

#[test]
fn rust() {
    let file = scratch("rust").join("history.jsonl");
    let log = fencepost_log::FencepostLog {
        who: "pod 3".to_owned(),
        file: std::sync::Mutex::new(std::fs::File::create(&file).unwrap()),
    };
    log.log("acquiring", "orders", None).unwrap();
    log.log("acquired", "orders", Some(33)).unwrap();
    log.log("releasing", "orders", None).unwrap();
    read_back(&file);
}

#[test]
fn the_page_shows_what_is_read() {
    let page = include_str!("../../../../../docs/histories.md");
    let block = page.split("```json\n").nth(1).and_then(|rest| rest.split("```").next()).unwrap();
    assert_eq!(events(block.as_bytes(), Some(Format::Lines)).map(|events| events.len()), Ok(5));
}

/// The schema lists exactly the ops that the reader accepts, which are taken from its error message for an
/// unknown op.
#[test]
fn the_schema_has_every_op() {
    let schema: serde_json::Value = serde_json::from_str(include_str!("../../history.schema.json")).unwrap();
    let ops = schema["oneOf"][1]["properties"]["op"]["enum"].as_array().unwrap();
    let refusal = events(br#"{"who": "a", "op": "?"}"#, Some(Format::Lines)).unwrap_err();
    let mut read: Vec<&str> = refusal.help.trim_start_matches("one of ").split(", ").collect();
    let mut described: Vec<&str> = ops.iter().filter_map(|op| op.as_str()).collect();
    read.sort_unstable();
    described.sort_unstable();
    assert_eq!(described, read);
}
