//! The options of `fencepost try` that a file can hold too.
//!
//! Each is declared once, as a field of [`Options`]. The flag, the key in the file, the schema and the command
//! that repeats a run all follow from that field.

use clap::{ArgAction, Args, ValueEnum};
use fencepost_model::Span;
use fencepost_sweep::store::quoted;
use fencepost_try::fault::FaultType;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::any::TypeId;

/// The options that steer a search, and that the command for a single run leaves out.
const ONLY_FOR_SEARCH: [&str; 8] = ["program", "faults", "pairs", "for", "jobs", "preset", "accept", "floor"];

// The headings in `--help`.
const PROGRAM: &str = "Your program";
const SERVERS: &str = "Servers, outside calls and files";
pub(super) const SEARCH: &str = "Search and verdict";
pub(super) const OUTPUT: &str = "Output";
const SECTIONS: &str = "Semaphores, and locks that only printed lines show";

/// Options that can also be set in a file.
#[derive(Clone, Debug, Default, Args, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(crate) struct Options {
    /// The program and its arguments, if they are set in a file.
    #[arg(skip)]
    pub program: Vec<String>,
    /// The program is a service: send it this request, such as `POST /buy`. It may contain curl's `-H`, `-d`,
    /// `--json` and `-b`. Several requests go to different copies
    #[arg(long, value_name = "REQUEST", help_heading = PROGRAM)]
    #[serde(deserialize_with = "one_or_several")]
    pub request: Vec<String>,
    /// Header of every request, such as `Authorization: Bearer abc`
    #[arg(long, short = 'H', value_name = "HEADER", help_heading = PROGRAM)]
    #[serde(deserialize_with = "one_or_several")]
    pub header: Vec<String>,
    /// Body of every request that has none of its own; `@FILE` reads it from a file
    #[arg(long, short, value_name = "BODY", help_heading = PROGRAM)]
    pub data: Option<String>,
    /// The program is a service, and this command sends it a request at `$FENCEPOST_URL`. Several commands go
    /// to different copies
    #[arg(long, value_name = "COMMAND", help_heading = PROGRAM)]
    #[serde(deserialize_with = "one_or_several")]
    pub send: Vec<String>,
    /// The program is a service. Run this command, HAR file or list of curl commands against it once, and race each
    /// request that writes
    #[arg(long, value_name = "COMMAND|FILE", help_heading = PROGRAM)]
    pub session: Option<String>,
    /// Run only the race of the session with this name, such as `POST /orders/?/pay`
    #[arg(long, value_name = "NAME", help_heading = PROGRAM)]
    #[serde(deserialize_with = "one_or_several")]
    pub race: Vec<String>,
    /// Request or race of the session that is left out. `*` stands for any text
    #[arg(long, value_name = "PATTERN", help_heading = PROGRAM)]
    #[serde(deserialize_with = "one_or_several")]
    pub skip: Vec<String>,
    /// Command of a worker that runs beside each copy of the service
    #[arg(long, value_name = "COMMAND", help_heading = PROGRAM)]
    #[serde(deserialize_with = "one_or_several")]
    pub worker: Vec<String>,
    /// Command that runs once beside all copies of the service
    #[arg(long, value_name = "COMMAND", help_heading = PROGRAM)]
    #[serde(deserialize_with = "one_or_several")]
    pub scheduler: Vec<String>,
    /// Command that prepares the data. Each run starts with a copy of them
    #[arg(long, value_name = "COMMAND", help_heading = PROGRAM)]
    pub before: Option<String>,
    /// Command that checks the data after each run, and fails if it is wrong. `$FENCEPOST_SUCCEEDED`
    /// is the number of copies that ended with code 0
    #[arg(long, value_name = "COMMAND", help_heading = PROGRAM)]
    pub after: Option<String>,
    /// Pattern of output lines that mean "the protected work is done". A group names the job, which
    /// must not be done twice: `charged order (\d+)`
    #[arg(long, value_name = "REGEX", help_heading = PROGRAM)]
    pub effect: Option<String>,
    /// Number of copies of the program [default: 2, or one more than `--permits`]
    #[arg(long, value_name = "N", help_heading = PROGRAM)]
    pub copies: Option<usize>,
    /// Start each copy this much later than the one before it
    #[arg(long, value_name = "TIME", help_heading = PROGRAM)]
    pub stagger: Option<Span>,
    /// Time between SIGTERM and SIGKILL when a worker is deployed [default: 30s, and 1h if the job needs more]
    #[arg(long, value_name = "TIME", help_heading = PROGRAM)]
    pub grace: Option<Span>,
    /// Start the service anew for each run, which is much slower
    #[arg(long, help_heading = PROGRAM)]
    pub cold: bool,

    /// Port on which the program expects Redis, on any host. Several ports get a server each, as Redlock
    /// needs [default: 6379]
    #[arg(long, value_name = "PORT", value_delimiter = ',', help_heading = SERVERS)]
    #[serde(deserialize_with = "one_or_several")]
    pub redis: Vec<u16>,
    /// Start a private PostgreSQL behind this port. With a URL, use that test database instead: it runs in real
    /// time, and `--before` has to reset its data [default: 5432]
    #[arg(long, value_name = "PORT[=URL]", help_heading = SERVERS)]
    #[serde(deserialize_with = "one_or_several")]
    pub postgres: Vec<String>,
    /// Start a private MariaDB behind this port [default: 3306]
    #[arg(long, value_name = "PORT", help_heading = SERVERS)]
    pub mysql: Option<u16>,
    /// Command that starts any other store, such as `mongod --dbpath $TMPDIR`. Each run starts it anew, and
    /// `--after` checks its data
    #[arg(long, value_name = "COMMAND", help_heading = SERVERS)]
    #[serde(deserialize_with = "one_or_several")]
    pub store: Vec<String>,
    /// Answer to HTTP calls to other hosts, such as `POST api.example.com/charges -> 201 {"id": 1}`
    /// [default: 200 {}]
    #[arg(long, value_name = "CALL -> ANSWER", help_heading = SERVERS)]
    #[serde(deserialize_with = "one_or_several")]
    pub stub: Vec<String>,
    /// Command that starts your own server, which answers all HTTP calls to other hosts
    #[arg(long, value_name = "COMMAND", help_heading = SERVERS)]
    pub mock: Option<String>,
    /// Use a `redis-server` of this machine, or the built-in model of Redis [default: real if installed]
    #[arg(long, value_enum, help_heading = SERVERS)]
    pub server: Option<Server>,
    /// Give Redis a replica that takes over behind the same port, and try failovers
    #[arg(long, help_heading = SERVERS)]
    pub replica: bool,
    /// Give Redis a replica and a sentinel behind this port, and try failovers [default name: mymaster]
    #[arg(long, value_name = "PORT[=NAME]", help_heading = SERVERS)]
    pub sentinel: Option<String>,
    /// Start a private etcd behind this port
    #[arg(long, value_name = "PORT", help_heading = SERVERS)]
    pub etcd: Option<u16>,
    /// Start a private ZooKeeper behind this port
    #[arg(long, value_name = "PORT", help_heading = SERVERS)]
    pub zookeeper: Option<u16>,
    /// Start a private Consul behind this port
    #[arg(long, value_name = "PORT", help_heading = SERVERS)]
    pub consul: Option<u16>,
    /// Let the program change your real files or, with `--real-time`, use your real network
    #[arg(long, value_enum, value_name = "WHAT", value_delimiter = ',', help_heading = SERVERS)]
    #[serde(deserialize_with = "one_or_several")]
    pub allow: Vec<Exposure>,
    /// Folder of which each copy has its own, as on a machine of its own
    #[arg(long, value_name = "PATH", help_heading = SERVERS)]
    #[serde(deserialize_with = "one_or_several")]
    pub own_folder: Vec<String>,
    /// File that the copies share, and that holds neither data nor a lock. `*` stands for any text
    #[arg(long, value_name = "PATTERN", help_heading = SERVERS)]
    #[serde(deserialize_with = "one_or_several")]
    pub ignore_file: Vec<String>,

    /// Kinds of faults to try; `none` tries only other orders. `fencepost explain KIND` describes one
    /// [default: all]
    #[arg(long, value_enum, value_name = "KIND", value_delimiter = ',', help_heading = SEARCH)]
    #[serde(deserialize_with = "one_or_several")]
    pub faults: Vec<FaultKindArg>,
    /// Time limit of the search [default: 5m, or 10m for a session]
    #[arg(long = "for", value_name = "TIME", help_heading = SEARCH)]
    #[serde(rename = "for")]
    pub budget: Option<Span>,
    /// Number of runs at the same time [default: one per processor, at most 8]
    #[arg(long, short, value_name = "N", help_heading = SEARCH)]
    pub jobs: Option<usize>,
    /// Virtual time after which a run without faults is stopped [default: 5m]
    #[arg(long, value_name = "TIME", help_heading = SEARCH)]
    pub limit: Option<Span>,
    /// Key of the lock, if it is not found automatically
    #[arg(long, value_name = "KEY", help_heading = SEARCH)]
    #[serde(deserialize_with = "one_or_several")]
    pub lock: Vec<String>,
    /// Role of a table, key or column, such as `request_log=noise` or `articles.views=noise`: `data`, `lock`, `queue`,
    /// `cache` or `noise` [default: data, unless it looks like a lock]
    #[arg(long, value_name = "NAME=ROLE", help_heading = SEARCH)]
    #[serde(deserialize_with = "one_or_several")]
    pub role: Vec<String>,
    /// Lease or session time-out of a semaphore, or of a lock that is not in Redis [default: 30s]
    #[arg(long, value_name = "TIME", help_heading = SEARCH)]
    pub lease: Option<Span>,
    /// Name of a known finding, or of its cause, that does not fail the test
    #[arg(long, value_name = "NAME", help_heading = SEARCH)]
    #[serde(deserialize_with = "one_or_several")]
    pub accept: Vec<String>,
    /// Name of a note that fails the test
    #[arg(long, value_name = "NAME", help_heading = SEARCH)]
    #[serde(deserialize_with = "one_or_several")]
    pub forbid: Vec<String>,
    /// Fail if a pause shorter than this does damage, and accept longer ones
    #[arg(long, value_name = "TIME", help_heading = SEARCH)]
    pub floor: Option<Span>,

    /// Variable whose value is secret. It replaces `${NAME}` in the other options, and reports show `${NAME}`
    /// in its place
    #[arg(long, value_name = "NAME", help_heading = OUTPUT)]
    #[serde(deserialize_with = "one_or_several")]
    pub secret: Vec<String>,
    /// Describe the damage in the words of this workload, such as `flash-sale` or `scheduler`
    #[arg(long, value_name = "NAME", help_heading = OUTPUT)]
    pub workload: Option<String>,
    /// Preset of the lock library, to compare the result with its simulation [default: recognised
    /// by its scripts]
    #[arg(long, value_name = "NAME", help_heading = OUTPUT)]
    pub preset: Option<String>,

    /// Pattern of output lines that mean "I am in the critical section"
    #[arg(long, value_name = "REGEX", help_heading = SECTIONS)]
    pub inside: Option<String>,
    /// Pattern of output lines that mean "I have left the critical section". The holders are counted
    /// only with both patterns
    #[arg(long, value_name = "REGEX", help_heading = SECTIONS)]
    pub outside: Option<String>,
    /// Test a semaphore: at most this many copies may be between `--inside` and `--outside`
    #[arg(long, value_name = "N", help_heading = SECTIONS)]
    pub permits: Option<usize>,
    /// If no single fault does damage, go on with two faults in each run
    #[arg(long, help_heading = SEARCH)]
    pub pairs: bool,
    /// Run in real time, if programs cannot be traced: on macOS and in some containers.
    /// Pauses take their full time, so fewer faults are tried
    #[arg(long, help_heading = SEARCH)]
    pub real_time: bool,
}

/// Something real that a program may use only if the user allows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Exposure {
    Files,
    Network,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Server {
    Real,
    Model,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FaultKindArg {
    Pause,
    Cut,
    SlowWork,
    Restart,
    Kill,
    Term,
    Error,
    Refuse,
    Silence,
    Clock,
    Failover,
    None,
}

impl FaultKindArg {
    pub const fn kind(self) -> Option<FaultType> {
        Some(match self {
            FaultKindArg::None => return None,
            FaultKindArg::Pause => FaultType::Pause,
            FaultKindArg::Cut => FaultType::Cut,
            FaultKindArg::SlowWork => FaultType::SlowWork,
            FaultKindArg::Restart => FaultType::Restart,
            FaultKindArg::Failover => FaultType::Failover,
            FaultKindArg::Kill => FaultType::Kill,
            FaultKindArg::Term => FaultType::Terminate,
            FaultKindArg::Error => FaultType::Error,
            FaultKindArg::Refuse => FaultType::Refuse,
            FaultKindArg::Silence => FaultType::Silence,
            FaultKindArg::Clock => FaultType::Clock,
        })
    }
}

impl Options {
    /// The options that are set, by their key.
    pub fn set(&self) -> Map<String, Value> {
        let Ok(Value::Object(mut all)) = serde_json::to_value(self) else {
            unreachable!("a struct is an object")
        };
        all.retain(|_, value| !value.is_null() && *value != json!(false) && *value != json!([]));
        all
    }

    /// Returns these options, with those of `other` where they are not set.
    pub fn or(&self, other: &Options) -> Options {
        let mut all = other.set();
        all.extend(self.set());
        serde_json::from_value(Value::Object(all)).expect("options can be read as they were written")
    }

    /// The first of these options that is set; `None` if none is.
    pub fn first_set(&self, keys: &[&'static str]) -> Option<&'static str> {
        let set = self.set();
        keys.iter().copied().find(|key| set.contains_key(*key))
    }

    /// The flags that repeat a run with these options, each followed by a space.
    pub fn flags(&self) -> String {
        let mut text = String::new();
        for (key, value) in self.set().into_iter().filter(|(key, _)| !ONLY_FOR_SEARCH.contains(&key.as_str()))
        {
            for value in value.as_array().cloned().unwrap_or_else(|| vec![value]) {
                text += &match value {
                    Value::Bool(_) => format!("--{key} "),
                    // A value that looks like an option has to be joined to its own.
                    Value::String(value) if value.starts_with('-') => format!("--{key}={} ", quoted(&value)),
                    Value::String(value) => format!("--{key} {} ", quoted(&value)),
                    number => format!("--{key} {number} "),
                };
            }
        }
        text
    }

    /// The JSON schema of a try file.
    pub fn schema() -> Value {
        let program = json!({ "description": "The program and its arguments", "type": "array", "items": { "type": "string" } });
        let mut properties = Map::from_iter([("program".to_owned(), program)]);
        for arg in Options::augment_args(clap::Command::new("try")).get_arguments() {
            let (key, parsed) =
                (arg.get_long().expect("each option has a long name"), arg.get_value_parser().type_id());
            let names: Vec<String> =
                arg.get_possible_values().iter().map(|it| it.get_name().to_owned()).collect();
            let one = match arg.get_action() {
                ArgAction::SetTrue => json!({ "type": "boolean" }),
                _ if parsed == TypeId::of::<u16>() || parsed == TypeId::of::<usize>() => {
                    json!({ "type": "integer" })
                }
                _ if names.is_empty() => json!({ "type": "string" }),
                _ => json!({ "enum": names }),
            };
            let mut property = match arg.get_action() {
                ArgAction::Append => json!({ "anyOf": [one, { "type": "array", "items": one }] }),
                _ => one,
            };
            property["description"] = arg.get_help().map(ToString::to_string).unwrap_or_default().into();
            properties.insert(key.to_owned(), property);
        }
        json!({
            "$schema": "http://json-schema.org/draft-07/schema#",
            "title": "Options for fencepost try",
            "type": "object",
            "additionalProperties": false,
            "properties": properties,
        })
    }
}

/// Reads a list, or a single value in its place.
fn one_or_several<'de, D: serde::Deserializer<'de>, T: serde::de::DeserializeOwned>(
    value: D,
) -> Result<Vec<T>, D::Error> {
    let list = match Value::deserialize(value)? {
        Value::Array(several) => several,
        one => vec![one],
    };
    list.into_iter().map(|value| serde_json::from_value(value).map_err(serde::de::Error::custom)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::FromArgMatches;

    fn typed(words: Vec<String>) -> Options {
        let command = Options::augment_args(clap::Command::new("try").no_binary_name(true));
        Options::from_arg_matches(&command.try_get_matches_from(words).unwrap()).unwrap()
    }

    #[test]
    fn the_flags_for_a_file_give_the_same_options() {
        let file = r#"request = ["POST /a -d 'x=1'", "GET /b"]
            header = "A: it's"
            redis = 6380
            cold = true
            lease = "1m 30s"
            effect = "-done"
            server = "model""#;
        let options: Options = toml::from_str(file).unwrap();
        assert_eq!(options.set().len(), 7);
        assert_eq!(typed(shlex::split(&options.flags()).unwrap()).set(), options.set());
    }

    #[test]
    fn a_flag_wins_over_the_file() {
        let file: Options = toml::from_str("copies = 3\nlock = ['a']\nfor = '9s'").unwrap();
        let both = typed(vec!["--lock".into(), "b".into()]).or(&file);
        assert_eq!(
            (both.copies, both.lock, both.budget),
            (Some(3), vec!["b".to_owned()], Some(Span::from_secs(9)))
        );
    }

    #[test]
    fn the_schema_has_the_keys_of_the_file() {
        let keys = |object: &Value| {
            object.as_object().unwrap().keys().cloned().collect::<std::collections::BTreeSet<_>>()
        };
        assert_eq!(
            keys(&Options::schema()["properties"]),
            keys(&serde_json::to_value(Options::default()).unwrap())
        );
    }
}
