//! `fencepost try --save-test FILE`: writes a finding as a try file, or as a test for pytest, Vitest, Jest or
//! Node's own runner.
//!
//! The test names no statement of the program. It searches all orders and the kind of fault that the finding
//! needs, so it still applies after the fix.

use super::{CreatedFiles, check_free};
use crate::command::try_program::{Options, TryArgs};
use crate::typed_command::quoted_path;
use fencepost_inputs::project_files::ProjectFiles;
use fencepost_report::program::{TryFinding, TryReport};
use fencepost_report::width::wrapped;
use fencepost_sweep::Refused;
use serde_json::Value;
use std::path::{Component, Path};

/// The time limit of a JavaScript runner, in milliseconds. It is long, because the search has its own.
const RUNNER_TIMEOUT: &str = "3_600_000";
const COMMENT_WIDTH: usize = 86;

/// A file that can hold a regression test.
pub(crate) struct TestFile<'a> {
    path: &'a Path,
    language: Language,
    /// The number of folders between the current one and the file.
    depth: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Language {
    Toml,
    Python,
    JavaScript,
}

impl<'a> TestFile<'a> {
    /// The file that `--save-test` names; `None` without that option. Fails if the file exists, or if a test
    /// runner would not find it.
    pub fn of(args: &'a TryArgs) -> Result<Option<TestFile<'a>>, Refused> {
        let Some(path) = args.save_test.as_deref() else { return Ok(None) };
        if args.program.is_empty() && args.file.is_none() {
            return Err(Refused::bad("`--save-test` needs a program of yours", "type it after `--`"));
        }
        check_free(path)?;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let language = match name.rsplit_once('.') {
            Some((_, "toml")) => Language::Toml,
            Some((stem, "py")) if stem.starts_with("test_") || stem.ends_with("_test") => Language::Python,
            Some((stem, "js" | "mjs" | "cjs" | "ts" | "mts"))
                if stem.ends_with(".test") || stem.ends_with(".spec") =>
            {
                Language::JavaScript
            }
            _ => {
                return Err(Refused::bad(
                    format!("no test runner would find `{}`", path.display()),
                    "name it like `test_buy.py`, `buy.test.js`, `buy.test.ts` or `buy.toml`",
                ));
            }
        };
        let inside = path.strip_prefix(std::env::current_dir().unwrap_or_default()).unwrap_or(path);
        let steps: Vec<_> = inside.components().filter(|step| *step != Component::CurDir).collect();
        if language != Language::Toml && !steps.iter().all(|step| matches!(step, Component::Normal(_))) {
            return Err(Refused::bad(
                format!("`{}` is outside the folder in which the program starts", path.display()),
                "name a file below this folder; the test can be moved later, if you correct its `cwd`",
            ));
        }
        Ok(Some(TestFile { path, language, depth: steps.len() - 1 }))
    }

    /// Writes the test for the first finding that is damage, and returns the message for the user.
    pub fn write(&self, args: &TryArgs, report: &TryReport) -> Result<String, Refused> {
        let Some(finding) = report.findings.iter().find(|finding| finding.is_harm) else {
            return Ok("No test was written, because nothing was found that it could show.\n".to_owned());
        };
        let (entries, path) = (entries(args, finding), quoted_path(self.path));
        let (text, next) = match self.language {
            Language::Toml => (try_file(&entries, finding), format!("fencepost try {path}")),
            Language::Python => (self.pytest(&entries, finding), format!("pytest {path}")),
            Language::JavaScript => {
                let (text, runner) = self.javascript(&entries, finding);
                (text, format!("{runner} {path}"))
            }
        };
        let mut created = CreatedFiles::default();
        created.write(self.path, &text)?;
        if !args.options.allow.is_empty() {
            created.note("The test has `allow`, so it uses real files or servers without asking.".to_owned());
        }
        if !args.options.secret.is_empty() {
            let names = args.options.secret.join(", ");
            created.note(format!("The test takes its secrets from the environment, so set {names}."));
        }
        Ok(created.describe(&next))
    }

    /// The file's name without its endings.
    fn stem(&self) -> String {
        let name = self.path.file_name().unwrap_or_default().to_string_lossy();
        name.split('.').next().unwrap_or_default().to_owned()
    }

    fn pytest(&self, entries: &[(String, Value)], finding: &TryFinding) -> String {
        let name = self.stem().replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
        let name = name.strip_prefix("test_").or(name.strip_suffix("_test")).unwrap_or(&name);
        let argument = |(key, value): &(String, Value)| {
            let key = if key == "for" { "for_".to_owned() } else { key.replace('-', "_") };
            format!("        {key}={},\n", if *value == true { "True".to_owned() } else { literal(value) })
        };
        format!(
            "from pathlib import Path\n\nfrom fencepost import Fencepost\n\n\n\
             {}def test_{name}(fencepost: Fencepost) -> None:\n    fencepost.check(\n\
             {}        cwd=Path(__file__).parents[{}],\n    )\n",
            comment("# ", finding),
            entries.iter().map(argument).collect::<String>(),
            self.depth
        )
    }

    /// The test for the runner that `package.json` names, and the command that starts this runner.
    fn javascript(&self, entries: &[(String, Value)], finding: &TryFinding) -> (String, &'static str) {
        let package = ProjectFiles::new(Path::new(".")).package_json().unwrap_or_default();
        let has =
            |name| ["devDependencies", "dependencies"].iter().any(|key| package[key].get(name).is_some());
        let (module, runner) = match (has("vitest"), has("jest")) {
            (true, _) => ("vitest", "node_modules/.bin/vitest run"),
            (_, true) => ("@jest/globals", "node_modules/.bin/jest"),
            _ => ("node:test", "node --test"),
        };
        let ending = self.path.extension().unwrap_or_default().to_string_lossy();
        let is_module =
            has("vitest") || ending.starts_with('m') || package["type"] == "module" && ending != "cjs";
        // Jest compiles the imports of a TypeScript file to `require`, so it has `__dirname` too.
        let import = |name: &str, module: &str| match is_module || ending == "ts" {
            true => format!("import {{ {name} }} from \"{module}\";\n"),
            false => format!("const {{ {name} }} = require(\"{module}\");\n"),
        };
        let up = if self.depth == 0 { ".".to_owned() } else { vec![".."; self.depth].join("/") };
        let cwd = if is_module {
            format!("new URL(\"{up}\", import.meta.url)")
        } else {
            format!("`${{__dirname}}/{up}`")
        };
        let property = |(key, value): &(String, Value)| {
            let key = if key.contains('-') { format!("\"{key}\"") } else { key.clone() };
            format!("    {key}: {},\n", literal(value))
        };
        let timeout = if module == "node:test" { String::new() } else { format!(", {RUNNER_TIMEOUT}") };
        let text = format!(
            "{}{}\n{}test({}, async () => {{\n  await checkAsync({{\n{}    cwd: {cwd},\n  }});\n}}{timeout});\n",
            import("checkAsync", "fencepost"),
            import("test", module),
            comment("// ", finding),
            Value::from(format!("{} does no damage", self.stem())),
            entries.iter().map(property).collect::<String>(),
        );
        (text, runner)
    }
}

/// The keys and values of the test, the program first.
fn entries(args: &TryArgs, finding: &TryFinding) -> Vec<(String, Value)> {
    let mut options = Options { program: Vec::new(), jobs: None, ..args.options.clone() }.set();
    if !finding.faults.is_empty() {
        options.insert("faults".to_owned(), finding.faults.clone().into());
    }
    if let Some(race) = &finding.race {
        options.insert("race".to_owned(), race.clone().into());
    }
    if finding.faults == ["none"] {
        // Orders alone are few, and each further job would start its own servers and copies.
        options.insert("jobs".to_owned(), 1.into());
    }
    let unwrapped = |(key, value): (String, Value)| match value.as_array().map(Vec::as_slice) {
        Some([only]) => (key, only.clone()),
        _ => (key, value),
    };
    [("program".to_owned(), args.program.clone().into())]
        .into_iter()
        .chain(options.into_iter().map(unwrapped))
        .collect()
}

fn try_file(entries: &[(String, Value)], finding: &TryFinding) -> String {
    let line = |(key, value): &(String, Value)| {
        format!("{key} = {}\n", toml::Value::try_from(value).expect("an option that is set is not null"))
    };
    comment("# ", finding) + &entries.iter().map(line).collect::<String>()
}

/// A string, a number or a list of them, as Python and JavaScript write it.
fn literal(value: &Value) -> String {
    match value.as_array() {
        Some(items) => format!("[{}]", items.iter().map(Value::to_string).collect::<Vec<_>>().join(", ")),
        None => value.to_string(),
    }
}

/// Describes the finding in lines that begin with `mark`.
fn comment(mark: &str, finding: &TryFinding) -> String {
    let name = finding.names.first().map(|name| format!(" ({name})")).unwrap_or_default();
    let text = format!("Before the fix, {}{name}.", finding.what);
    let line = text.replace(|letter: char| letter.is_control() || letter.is_whitespace(), " ");
    wrapped(mark, mark, &line, COMMENT_WIDTH)
}
