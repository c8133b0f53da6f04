//! Reads profiles from `.config/fencepost.toml`. Options on the command line override the profile,
//! and the profile overrides the scenarios.

use crate::command::run::args::{RunArgs, RunFormat};
use crate::command::shared_args::RuntimeArg;
use crate::toml_format;
use clap::ValueEnum;
use fencepost_sweep::{Refused, Seeds, TextFile};
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::num::NonZero;
use std::path::{Path, PathBuf};

pub(crate) const CONFIG: &str = ".config/fencepost.toml";
/// The newest value of the key `format` at the top of the file.
const FORMAT: u32 = 1;
/// The profile to use if none is named.
const DEFAULT: &str = "default";

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Config {
    #[serde(default)]
    profile: BTreeMap<String, Profile>,
}

/// The options of `fencepost run` that a profile may set.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Profile {
    #[serde(default, deserialize_with = "seeds")]
    seeds: Option<Seeds>,
    jobs: Option<NonZero<usize>>,
    #[serde(default, deserialize_with = "word")]
    format: Option<RunFormat>,
    #[serde(default, deserialize_with = "word", alias = "ground")]
    runtime: Option<RuntimeArg>,
    junit: Option<PathBuf>,
    store: Option<bool>,
    measure: Option<bool>,
    against: Option<String>,
    quiet: Option<bool>,
    verbose: Option<bool>,
}

/// Fills in the options missing from the command line with those of the profile.
pub(crate) fn with_profile(args: &RunArgs) -> Result<RunArgs, Refused> {
    let help = "create it with a table `[profile.NAME]`, or leave out `--profile`";
    let text = match TextFile::CONFIG.read(CONFIG) {
        Err(error) if error.kind() == ErrorKind::NotFound && args.profile.is_none() => String::new(),
        text => text.map_err(|error| Refused::unreadable(CONFIG, error, help))?,
    };
    let profile = profile_of(CONFIG, &text, args.profile.as_deref())?;
    Ok(profile.merge_into(args))
}

/// Reads a profile from `text`. `path` appears in error messages.
fn profile_of(path: &str, text: &str, name: Option<&str>) -> Result<Profile, Refused> {
    let text = &*toml_format::check(path, text, FORMAT)?;
    let config: Config = toml::from_str(text).map_err(|error| {
        toml_format::mistake(
            (path, text),
            &error,
            "config",
            "a profile contains long options of `fencepost run`",
        )
    })?;
    let wanted = name.unwrap_or(DEFAULT);
    match (config.profile.get(wanted), name) {
        (Some(profile), _) => Ok(profile.clone()),
        (None, None) => Ok(Profile::default()),
        (None, Some(name)) => {
            let names: Vec<&str> = config.profile.keys().map(String::as_str).collect();
            let help = match names.is_empty() {
                true => format!("`{path}` has no profiles: add `[profile.{name}]`"),
                false => format!("the profiles in `{path}` are {}", names.join(", ")),
            };
            Err(Refused::no_such("profile", name, names, &help))
        }
    }
}

impl Profile {
    /// Merges the profile into the command-line options, which take precedence.
    fn merge_into(self, typed: &RunArgs) -> RunArgs {
        let mut args = typed.clone();
        args.seeds = args.seeds.or(self.seeds);
        args.execution.jobs = args.execution.jobs.or(self.jobs);
        args.format = args.format.or(self.format);
        args.execution.runtime = args.execution.runtime.or(self.runtime);
        args.junit = args.junit.or(self.junit);
        args.against = args.against.or(self.against);
        args.measure |= self.measure.unwrap_or(false);
        if !typed.store && !typed.no_store && typed.out.is_none() {
            args.store = self.store == Some(true);
            args.no_store = self.store == Some(false);
        }
        if !typed.quiet && !typed.verbose {
            args.quiet = self.quiet.unwrap_or(false);
            args.verbose = self.verbose.unwrap_or(false) && !args.quiet;
        }
        args
    }
}

/// Reads a number of seeds or a range: `500` or `"50..100"`.
fn seeds<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Seeds>, D::Error> {
    let seeds = match toml::Value::deserialize(deserializer)? {
        toml::Value::String(text) => text.parse(),
        other => other.to_string().parse(),
    };
    seeds.map(Some).map_err(D::Error::custom)
}

/// Reads one of the values that the command line option of the same name accepts.
fn word<'de, D: Deserializer<'de>, W: ValueEnum>(deserializer: D) -> Result<Option<W>, D::Error> {
    let text = String::deserialize(deserializer)?;
    W::from_str(&text, false).map(Some).map_err(|_| {
        let known: Vec<String> = W::value_variants()
            .iter()
            .filter_map(|word| word.to_possible_value().map(|value| format!("`{}`", value.get_name())))
            .collect();
        D::Error::custom(format!("unknown value `{text}`, expected {}", known.join(", ")))
    })
}

/// Whether the project has a file with profiles.
pub(crate) fn exists() -> bool {
    Path::new(CONFIG).is_file()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::run::args::run_args;

    const TEXT: &str = "\
[profile.default]
jobs = 3
[profile.ci]
seeds = \"50..100\"
format = \"github\"
junit = \"junit.xml\"
store = true
";

    fn resolved(typed: &[&str]) -> RunArgs {
        let args = run_args(typed);
        let profile = profile_of(CONFIG, TEXT, args.profile.as_deref()).expect("the profile exists");
        profile.merge_into(&args)
    }

    fn error_text(text: &str, name: Option<&str>) -> String {
        profile_of(CONFIG, text, name).expect_err("there is a mistake").render(false)
    }

    #[test]
    fn what_is_typed_wins_over_the_profile() {
        let args = resolved(&["--profile", "ci"]);
        assert_eq!(args.seeds, Some(Seeds { from: 50, to: 100 }));
        assert_eq!(args.format, Some(RunFormat::Github));
        assert!(args.store && !args.no_store);
        assert_eq!(args.execution.jobs, None, "profiles do not inherit from `default`");
        let args = resolved(&["--profile", "ci", "--seeds", "7", "--format", "json", "--no-store"]);
        assert_eq!(args.seeds, Some(Seeds::first(7)));
        assert_eq!(args.format, Some(RunFormat::Json));
        assert!(!args.store && args.no_store);
        assert_eq!(resolved(&[]).execution.jobs, NonZero::new(3), "without a name it is `default`");
    }

    #[test]
    fn a_mistake_is_pointed_at() {
        let text = error_text("[profile.ci]\nsedes = 5\n", Some("ci"));
        assert!(
            text.contains("unknown field `sedes`") && text.contains(".config/fencepost.toml:2:1"),
            "{text}"
        );
        assert!(text.contains("`seeds`"), "{text}");
        let text = error_text("[profile.ci]\nformat = \"xml\"\n", Some("ci"));
        assert!(text.contains(":2:10") && text.contains("`github`"), "{text}");
        let text = error_text("[profile.ci]\nseeds = 0\n", Some("ci"));
        assert!(text.contains("no seed is left"), "{text}");
        assert!(error_text(TEXT, Some("cy")).contains("did you mean `ci`?"));
    }
}
