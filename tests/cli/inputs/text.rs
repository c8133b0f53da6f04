//! Tests that users' text stays text in terminals, CI logs, YAML and commands to paste.

use super::BROKEN;
use crate::support::{CommandOutput, TempProject};
use yaml_rust2::YamlLoader;

/// Text with a colour, a window title and workflow commands. The escapes are valid in TOML and in JSON.
const ACTIVE: &str = r"a\u001b[35mb\u001b]0;c\u0007\n::error::MINE\r::error::MINE ##[error]";

/// Runs a command with colours, as on a terminal, and checks that nothing of `ACTIVE` has any effect.
#[track_caller]
fn assert_inert(project: &TempProject, args: &str, code: i32) -> String {
    let mut command = project.command(args);
    let text =
        CommandOutput::of(command.env_remove("NO_COLOR").env("CLICOLOR_FORCE", "1")).expect(code, &["MINE"]);
    for active in ["\x1b[35m", "\x1b]", "\x07", "\r"] {
        assert!(!text.contains(active), "{active:?} in {text}");
    }
    let is_active = |line: &str| line.trim_start().starts_with("::error::") || line.contains("##[");
    assert!(!text.lines().filter(|line| !line.contains("title=")).any(is_active), "{text}");
    text
}

#[test]
fn the_text_of_a_scenario_does_nothing() {
    let project = TempProject::new();
    project.write("s.toml", format!("title = \"{ACTIVE}\"\ncure = \"{ACTIVE}\"\n{BROKEN}"));
    let text = assert_inert(&project, "run s.toml --format github", 1);
    assert!(text.contains("\x1b[1m") && text.contains("\n::error file=s.toml"), "ours stay: {text}");
    assert_inert(&project, "replay s.toml@0", 1);
    assert_inert(&project, "replay s.toml@0 --html -", 1);
    project.write("bad.toml", "title = 'MINE\x1b[35m\x07'\n");
    assert_inert(&project, "run bad.toml", 254);
    assert_inert(&project, "run MINE\x1b[35m", 254);
    assert_inert(&project, "run --seeds MINE\x1b[35m", 254);
}

#[test]
fn the_names_in_a_history_do_nothing() {
    let project = TempProject::new();
    let steps = [
        (1, "acquiring"),
        (1, "acquired"),
        (2, "acquiring"),
        (2, "acquired"),
        (1, "releasing"),
        (2, "releasing"),
    ];
    let line = |(second, (who, op)): (u64, (u8, &str))| {
        format!(
            "{{\"t\": {second}000000000, \"who\": \"{who}{ACTIVE}\", \"lock\": \"{ACTIVE}\", \"op\": \"{op}\"}}\n"
        )
    };
    project.write("history.jsonl", (1_763_640_000..).zip(steps).map(line).collect::<String>());
    assert_inert(&project, "check history.jsonl --lease none", 1);
    assert_inert(&project, "check history.jsonl --lease none --format junit", 1);
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs tracing"]
fn the_output_of_a_program_does_nothing() {
    let project = TempProject::new();
    project.write("job.sh", r"printf 'a\033[35mb\007\n::error::MINE ##[error]\n' >&2; exit 3");
    assert_inert(&project, "try --server model --format github -- sh job.sh", 254);
}

#[test]
#[cfg(unix)]
fn suggested_commands_can_be_pasted() {
    let project = TempProject::new();
    let folder = "it's $(touch pasted) here";
    project.write(&format!("{folder}/s.toml"), format!("title = 't'\n{BROKEN}"));
    let [scenario, out, new] = ["s.toml", "out", "new.toml"].map(|name| format!("{folder}/{name}"));
    let case = format!("{scenario}/none@0");
    for (args, label, words) in [
        (&["run", &scenario][..], "Next", &["replay", &case][..]),
        (&["run", &scenario, "--out", &out], "Report", &["report", &out]),
        (&["replay", &case], "--html", &["replay", &case, "--html", "story.html"]),
        (&["new", "job", "--out", &new], "Next", &["compare", &new]),
    ] {
        let output = CommandOutput::of(project.command("").args(args));
        let text = output.stdout + &output.stderr;
        let line = text.lines().find(|line| line.contains(label)).expect(&text);
        let (_, typed) = line.split_once("fencepost ").expect(line);
        assert_eq!(shlex::split(typed).expect(line), words, "{line}");
    }
}

#[test]
fn arguments_stay_text_in_job_files() {
    let project = TempProject::new();
    let new = |args: &str, word: &str| {
        CommandOutput::of(project.command(&format!("new sweep {args} --")).arg(word))
    };
    let word = "${{ secrets.A }}{{parts}}\x1b$(B)";
    new("github --binary https://example.org/${{a}} --out github.yml", word).expect(0, &[]);
    new("kubernetes --out kubernetes.yml", word).expect(0, &[]);
    for file in ["github.yml", "kubernetes.yml"] {
        let text = project.read(file);
        assert!(YamlLoader::load_from_str(&text).is_ok() && text.contains("{parts}}"), "{text}");
        assert!(!text.contains("{{ secrets") && !text.contains("{{a") && !text.contains('\x1b'), "{text}");
    }
    assert!(project.read("kubernetes.yml").contains("$$(B)"));
    new("kubernetes", "a\nb: c").expect(254, &["contains a line break"]);
    new("github --parts 257", "trivial").expect(254, &["at most 256 jobs"]);
    new("github --parts 256 --binary https://example.org/a", "trivial").expect(0, &[]);
}
