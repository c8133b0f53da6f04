//! Adapts the commands in hints to how the user started fencepost.
//!
//! Messages write commands as `fencepost run classics`, but a user of `cargo run --release -- …` has no
//! `fencepost` to type. So all output for people passes through [`as_typed`]. Files and output for other
//! programs do not.

use crate::cli::Cli;
use clap::CommandFactory;
use fencepost_sweep::store::quoted;
use std::borrow::Cow;
use std::env;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// Variable that says how to start this program. Wrappers can set it: `docker run fencepost`.
pub(crate) const COMMAND: &str = "FENCEPOST_COMMAND";
/// The program name as messages spell it, before it is rewritten.
const NAME: &str = "fencepost";

/// Replaces `fencepost` in suggested commands with the way the user started it, such as
/// `cargo run --release --`, so that the commands can be pasted into a shell.
pub(crate) fn as_typed(text: &str) -> Cow<'_, str> {
    rewrite(text, program())
}

/// How to start this program: `fencepost`, `cargo run --release --`, or a path.
pub(crate) fn program() -> &'static str {
    static PROGRAM: OnceLock<String> = OnceLock::new();
    PROGRAM.get_or_init(|| {
        let set = env::var(COMMAND).ok().filter(|command| !command.is_empty());
        set.or_else(cargo_run).unwrap_or_else(|| typed_name(env::args().next().as_deref()))
    })
}

fn rewrite<'a>(text: &'a str, program: &str) -> Cow<'a, str> {
    static COMMANDS: OnceLock<Vec<String>> = OnceLock::new();
    if program == NAME || !text.contains(NAME) {
        return Cow::Borrowed(text);
    }
    let commands = COMMANDS
        .get_or_init(|| Cli::command().get_subcommands().map(|it| it.get_name().to_owned()).collect());
    let lead = format!("{NAME} ");
    let mut parts = text.split(&lead);
    let mut typed = parts.next().unwrap_or_default().to_owned();
    let mut last_command = None;
    for part in parts {
        let word = part.split(|letter: char| !letter.is_ascii_lowercase()).next().unwrap_or_default();
        // Do not rewrite `fencepost` where it ends a path, as in `target/release/fencepost run`.
        let is_path = typed.ends_with(['/', '\\', '-', '.']);
        let is_argument = last_command.is_some_and(|start| ends_in_quotes(&typed[start..]));
        if !is_path && !is_argument && commands.iter().any(|command| command == word) {
            typed += program;
            typed.push(' ');
            last_command = Some(typed.len());
        } else {
            typed += &lead;
        }
        typed += part;
    }
    Cow::Owned(typed)
}

/// Breaks each line that a command makes longer than `width`, so that the command can still be pasted.
pub(crate) fn folded(text: &str, program: &str, width: usize) -> String {
    let fold = |line: &str| {
        let columns = anstream::adapter::strip_str(line).to_string().trim_end().chars().count();
        let (before, arguments) = line.split_once(&format!("{program} ")).filter(|_| columns > width)?;
        if let Some(sentence) = before.strip_suffix(" `").filter(|sentence| !sentence.trim().is_empty()) {
            return Some(format!("{sentence}\n  `{program} {arguments}"));
        }
        let (command, rest) = arguments.split_once(' ')?;
        let is_command = !before.ends_with('`') && Cli::command().find_subcommand(command).is_some();
        is_command.then(|| format!("{before}{program} {command} \\\n  {rest}"))
    };
    text.split_inclusive('\n').map(|line| fold(line).unwrap_or_else(|| line.to_owned())).collect()
}

/// Whether the arguments of a command end inside single quotes, where the user's own text stands.
fn ends_in_quotes(arguments: &str) -> bool {
    let (mut is_quoted, mut before) = (false, ' ');
    for letter in arguments.chars() {
        match letter {
            '\n' if !is_quoted => break,
            // After other characters, it is an apostrophe or is escaped.
            '\'' => is_quoted = !is_quoted && [' ', '=', '\'', '"'].contains(&before),
            _ => {}
        }
        before = letter;
    }
    is_quoted
}

/// The command that built and started this program with `cargo run`. `None` if it was started
/// otherwise, or if cargo would not find the project from the current folder.
fn cargo_run() -> Option<String> {
    let manifest = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR")?);
    let here = env::current_dir().ok()?;
    let is_project = |folder: &Path| manifest.starts_with(folder) && folder.join("Cargo.toml").is_file();
    here.ancestors().find(|folder| is_project(folder))?;
    let program = env::current_exe().ok()?;
    let is_simulator_alone =
        !cfg!(feature = "full") && env::var_os("CARGO_PKG_NAME").is_some_and(|it| it == NAME);
    Some(cargo_command(profile_folder(program.parent()?)?, is_simulator_alone))
}

/// The name of a profile's folder in cargo's target folder; `None` for any other folder.
fn profile_folder(folder: &Path) -> Option<&str> {
    folder.file_name()?.to_str().filter(|_| folder.with_file_name("CACHEDIR.TAG").is_file())
}

/// `is_simulator_alone` means fencepost's own program without the feature `full`, which takes further flags.
fn cargo_command(profile_folder: &str, is_simulator_alone: bool) -> String {
    let profile = match profile_folder {
        "quick" if is_simulator_alone => return "cargo sim".to_owned(),
        "debug" => String::new(),
        "release" => " --release".to_owned(),
        profile => format!(" --profile {profile}"),
    };
    let features = if is_simulator_alone { " -p fencepost --no-default-features" } else { "" };
    format!("cargo run{profile}{features} --")
}

/// Returns the executable's name from the first command-line argument, quoted if necessary.
fn typed_name(first: Option<&str>) -> String {
    match first {
        None | Some("") => NAME.to_owned(),
        Some(path) if cfg!(windows) && !path.contains(' ') => path.to_owned(),
        Some(path) => quoted(path),
    }
}

/// Quotes a path for a command that the user may paste into a shell.
pub(crate) fn quoted_path(path: &Path) -> String {
    let text = path.to_string_lossy();
    quoted(&if text.starts_with('-') { format!("./{text}") } else { text.into_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_argument_stays_as_the_user_wrote_it() {
        let argument = "-d 'it'\\''s\na fencepost try'";
        let text = format!("fencepost try {argument}, or that's fencepost list");
        assert_eq!(rewrite(&text, "./f"), format!("./f try {argument}, or that's ./f list"));
    }

    #[test]
    fn commands_can_be_pasted_and_prose_stays() {
        let text = "Next  \u{1b}[36mfencepost replay a/b@0\u{1b}[0m\nhelp: `fencepost list` shows them; \
                    fencepost itself, fencepost 0.1.0, target/release/fencepost run";
        assert_eq!(rewrite(text, "fencepost"), text);
        let typed = rewrite(text, "cargo run --release --");
        assert_eq!(
            typed,
            "Next  \u{1b}[36mcargo run --release -- replay a/b@0\u{1b}[0m\nhelp: `cargo run --release -- list` \
             shows them; fencepost itself, fencepost 0.1.0, target/release/fencepost run"
        );
        assert_eq!(rewrite(&typed, "cargo run --release --"), typed, "a second time changes nothing");
    }

    #[test]
    fn a_long_command_continues_in_the_next_line() {
        let text = "Next  ./f replay a/b/c/d@0\nIt ends. `./f run x` shows it.\n./f list\n";
        let expected = "Next  ./f replay \\\n  a/b/c/d@0\nIt ends.\n  `./f run x` shows it.\n./f list\n";
        assert_eq!(folded(text, "./f", 24), expected);
        assert_eq!(folded(text, "./f", 30), text);
    }

    #[test]
    fn a_suggested_command_needs_no_other_build() {
        assert_eq!(cargo_command("debug", false), "cargo run --");
        assert_eq!(cargo_command("quick", false), "cargo run --profile quick --");
        assert_eq!(cargo_command("quick", true), "cargo sim");
        assert_eq!(
            cargo_command("release", true),
            "cargo run --release -p fencepost --no-default-features --"
        );
    }

    #[test]
    fn a_program_that_was_typed_with_its_path_is_shown_so() {
        assert_eq!(typed_name(Some("fencepost")), "fencepost");
        assert_eq!(typed_name(Some("target/release/fencepost")), "target/release/fencepost");
        assert_eq!(typed_name(Some("/my tools/fencepost")), "'/my tools/fencepost'");
        assert_eq!(typed_name(None), "fencepost");
    }
}
