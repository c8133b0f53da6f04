//! `fencepost new lock NAME`: creates a project with a lock, its tests, and a command line that
//! includes it.

use super::source::{CRATE, Source, is_checkout};
use super::{check_free, unwritable, write};
use crate::output_file::create_new_folder;
use crate::relative_path::relative_path;
use crate::typed_command::quoted_path;
use clap::ValueEnum;
use fencepost_sweep::{Catalogue, Refused};
use std::path::{Path, PathBuf};
use std::{fs, io};
use toml::Value;

/// The folder for a copy of fencepost's source, in a project that has neither a checkout nor a Git URL to use.
const VENDORED: &str = "vendor/fencepost";

/// The lock from which a project starts.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum LockTemplate {
    /// A client for the simulated Redis
    Redis,
    /// A published crate that talks to Redis over tokio, such as `redis` or `rslock`
    RedisCrate,
    /// A client for a store with conditional writes, such as S3, MongoDB or a table
    Store,
    /// Three servers of your own and their client, on tokio
    Quorum,
}

/// Files of a project, with their paths. Placeholders such as `{{name}}` are filled in.
type Files = &'static [(&'static str, &'static str)];

const COMMON: Files = &[
    ("src/main.rs", include_str!("project/main.rs")),
    (".cargo/config.toml", include_str!("project/config.toml")),
    (".gitignore", "/target\n"),
    ("tests/safe.rs", include_str!("project/safe.rs")),
    ("scenarios/late-release.toml", include_str!("project/late-release.toml")),
];
const REDIS: Files = &[
    ("Cargo.toml", include_str!("project/manifest.toml")),
    ("src/lib.rs", include_str!("project/lib.rs")),
    ("examples/tokio.rs", include_str!("project/tokio.rs")),
];
const REDIS_CRATE: Files = &[
    ("Cargo.toml", include_str!("redis_crate/manifest.toml")),
    ("src/lib.rs", include_str!("redis_crate/lib.rs")),
];
const STORE: Files =
    &[("Cargo.toml", include_str!("store/manifest.toml")), ("src/lib.rs", include_str!("store/lib.rs"))];
const QUORUM: Files = &[
    ("Cargo.toml", include_str!("quorum/manifest.toml")),
    ("src/lib.rs", include_str!("quorum/lib.rs")),
    ("src/client.rs", include_str!("quorum/client.rs")),
    ("src/protocol.rs", include_str!("quorum/protocol.rs")),
    ("src/server.rs", include_str!("quorum/server.rs")),
    ("examples/real.rs", include_str!("quorum/real.rs")),
];

impl LockTemplate {
    fn files(self) -> impl Iterator<Item = &'static (&'static str, &'static str)> {
        COMMON.iter().chain(match self {
            LockTemplate::Redis => REDIS,
            LockTemplate::RedisCrate => REDIS_CRATE,
            LockTemplate::Store => STORE,
            LockTemplate::Quorum => QUORUM,
        })
    }

    /// The lines of the profile for crates that only this template spends its time in.
    const fn hot_crates(self) -> &'static str {
        match self {
            LockTemplate::Redis => "fencepost-resp.opt-level = 1\n",
            LockTemplate::RedisCrate => {
                "combine.opt-level = 2\nfencepost-io.opt-level = 2\nfencepost-resp.opt-level = 2\nmio.opt-level = 2\n\
                 mlua-sys.opt-level = 1\nredis.opt-level = 1\ntokio.opt-level = 2\n"
            }
            LockTemplate::Store => "",
            LockTemplate::Quorum => {
                "fencepost-io.opt-level = 2\nitoa.opt-level = 2\nmio.opt-level = 2\nserde_json.opt-level = 2\ntokio.opt-level = 2\n"
            }
        }
    }
}

#[cfg(test)]
#[path = "store/lib.rs"]
mod store_template;
/// The lock that `fencepost new lock` generates. It is compiled with this crate's tests, so that errors in
/// the template are caught.
#[cfg(test)]
#[path = "project/lib.rs"]
mod template;

/// Creates the project and returns the text to print.
pub(super) fn new(
    catalogue: &Catalogue,
    name: &str,
    template: LockTemplate,
    out: Option<&Path>,
    checkout: Option<&Path>,
) -> Result<String, Refused> {
    check_name(catalogue, name)?;
    let folder = out.map_or(PathBuf::from(name), Path::to_owned);
    check_free(&folder)?;
    let help = "clone fencepost, and name that folder with `--checkout FOLDER`";
    let source = match checkout {
        Some(named) if is_checkout(named) => Source::Checkout(named.to_owned()),
        Some(named) => {
            let message = format!("`{}` is not a checkout of fencepost", named.display());
            return Err(Refused::bad(message, "name the folder that has `crates/fencepost` in it"));
        }
        None => Source::find().ok_or_else(|| {
            Refused::bad("a lock needs the source of fencepost, which is not beside this program", help)
        })?,
    };
    create_new_folder(&folder).map_err(|error| unwritable(&folder, &error))?;
    // The folder is new, so nothing of the user's is removed.
    fill(&folder, name, template, &source).inspect_err(|_| drop(fs::remove_dir_all(&folder)))?;
    Ok(describe(&folder, template))
}

fn fill(folder: &Path, name: &str, template: LockTemplate, source: &Source) -> Result<(), Refused> {
    let failed = |error| unwritable(folder, &error);
    let sources = match source {
        Source::Git { url, revision } => {
            let git =
                format!("git = {}, rev = {}", Value::from(url.as_str()), Value::from(revision.as_str()));
            std::array::repeat(git)
        }
        Source::Checkout(checkout) => path_dependencies(folder, checkout).map_err(failed)?,
        _ => {
            let copy = folder.join(VENDORED);
            source.unpack(&copy).and_then(|()| path_dependencies(folder, &copy)).map_err(failed)?
        }
    };
    template
        .files()
        .try_for_each(|(path, text)| write(&folder.join(path), filled(template, text, name, &sources)))
}

/// Returns the dependencies on `fencepost`, `fencepost-tokio`, `fencepost-io` and `futures-timer` in `checkout`. Copies its
/// `Cargo.lock`, so that the project uses tested versions of other crates.
fn path_dependencies(folder: &Path, checkout: &Path) -> io::Result<[String; 4]> {
    if checkout.join("Cargo.lock").is_file() {
        fs::copy(checkout.join("Cargo.lock"), folder.join("Cargo.lock"))?;
    }
    let path = relative_path(&fs::canonicalize(folder)?, &fs::canonicalize(checkout.join(CRATE))?);
    let path = path.to_string_lossy().replace('\\', "/");
    Ok(["", "-tokio", "-io", "-io/futures-timer"]
        .map(|end| format!("path = {}", Value::from(path.clone() + end))))
}

fn describe(folder: &Path, template: LockTemplate) -> String {
    let (place, real) = match template {
        LockTemplate::Redis => ("src/lib.rs", "a real Redis: cargo run --example tokio --features tokio"),
        LockTemplate::RedisCrate => ("src/lib.rs", "a real Redis: give `MyLock::new` its URL"),
        LockTemplate::Store => {
            ("src/lib.rs", "a real store: implement `fencepost::store::Store` for its client")
        }
        LockTemplate::Quorum => ("src/server.rs and src/client.rs", "real sockets: cargo run --example real"),
    };
    let (typed, folder) = (quoted_path(folder), folder.display());
    format!(
        "Wrote  {folder}: a lock that works, in {place}, and its tests\n\
         Next   cd {typed}\n\
         \x20      cargo test\n\n\
         Then change the lock, and test again: each broken guarantee comes with its story.\n\
         For a longer search: cargo run -- verify\n\
         For its margins:     cargo run -- compare\n\
         To run it on {real}\n"
    )
}

/// Checks that the name is valid for a package, a lock and a variant.
fn check_name(catalogue: &Catalogue, name: &str) -> Result<(), Refused> {
    let fits = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-';
    let is_name = (1..=32).contains(&name.len()) && name.chars().all(fits) && !name.ends_with('-');
    if !is_name || !name.starts_with(|letter: char| letter.is_ascii_lowercase()) {
        let help =
            "names have 1 to 32 small letters, digits and `-`, begin with a letter and do not end in `-`";
        return Err(Refused::bad(format!("{name:?} is not a valid name for your lock"), help));
    }
    let is_taken = catalogue.system(name).is_some() || catalogue.presets().iter().any(|it| it.name == name);
    if is_taken || is_taken_by_rust(name) || name.starts_with("fencepost") {
        let whose =
            if is_taken { "a lock or preset that ships has it" } else { "Rust, or fencepost, has it" };
        return Err(Refused::bad(format!("`{name}` is taken: {whose}"), "take another name, such as `mine`"));
    }
    Ok(())
}

/// Whether the name is reserved, and so unusable for a package: a Rust keyword, a built-in crate, or one of
/// cargo's build folders.
fn is_taken_by_rust(name: &str) -> bool {
    const TAKEN: &str = "abstract alloc as async await become box break build const continue core crate deps do \
        dyn else enum examples extern false final fn for gen if impl in incremental let loop macro match mod move \
        mut override priv proc-macro pub ref return self static std struct super test trait true try type typeof \
        union unsafe unsized use virtual where while yield";
    TAKEN.split_whitespace().any(|taken| taken == name)
}

fn filled(
    template: LockTemplate,
    text: &str,
    name: &str,
    [source, tokio_source, io_source, timer_source]: &[String; 4],
) -> String {
    // The lock's library needs another name than the crates that the example imports.
    let suffix = if matches!(name, "tokio" | "tempfile" | "rand" | "serde" | "serde-json" | "tracing") {
        "_lock"
    } else {
        ""
    };
    let library = name.replace('-', "_") + suffix;
    // The example has no placeholder, so that the tests can compile it.
    let text = text.replace("use my_lock::", "use {{crate}}::");
    let text = text.replace("{{profile}}\n", include_str!("project/profile.toml"));
    let text = text.replace("{{hot-crates}}", template.hot_crates());
    let text = text.replace("{{name}}", name).replace("{{crate}}", &library);
    let text = text.replace("{{tokio-source}}", tokio_source).replace("{{io-source}}", io_source);
    let text = text.replace("{{timer-source}}", timer_source);
    text.replace("{{source}}", source).replace("{{rust}}", env!("CARGO_PKG_RUST_VERSION"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "needs the gate"]
    fn the_lock_of_the_template_passes_its_own_test() {
        // A long sweep runs the project itself, with its full effort.
        crate::verify("mine", template::system()).setting("ttl", "2s").effort(0.025).assert_held();
    }

    #[test]
    #[ignore = "needs the gate"]
    fn the_lock_on_the_store_passes_its_own_test() {
        crate::verify("mine", store_template::system()).effort(0.025).assert_held();
    }

    #[test]
    fn a_name_has_to_do_for_a_package_and_a_lock() {
        let catalogue = crate::catalogue();
        for name in ["mine", "my-lock-2", "a", "tokio"] {
            assert!(check_name(&catalogue, name).is_ok(), "{name}");
        }
        for name in [
            "",
            "Mine",
            "2mine",
            "mine-",
            "-mine",
            "a b",
            "../x",
            "redis",
            "redis-py",
            "test",
            "fn",
            "fencepost",
            "é",
        ] {
            assert!(check_name(&catalogue, name).is_err(), "{name}");
        }
    }

    #[test]
    fn nothing_is_left_to_fill_in() {
        for (path, template) in [COMMON, REDIS, REDIS_CRATE, STORE, QUORUM].concat() {
            let text = filled(LockTemplate::Quorum, template, "my-lock", &Default::default());
            assert!(!text.contains("{{"), "{path}: {text}");
        }
        let main = |name| filled(LockTemplate::Redis, COMMON[0].1, name, &Default::default());
        assert!(main("my-lock").contains(".with(\"my-lock\", my_lock::system())"));
        assert!(main("tokio").contains(".with(\"tokio\", tokio_lock::system())"));
    }

    #[test]
    fn a_project_is_written_once_and_never_over_something() {
        let folder = tempfile::tempdir().unwrap();
        let place = folder.path().join("mine");
        let catalogue = crate::catalogue();
        let text = new(&catalogue, "mine", LockTemplate::Redis, Some(&place), None).expect("a new folder");
        assert!(text.contains("-- verify"), "{text}");
        for (path, _) in LockTemplate::Redis.files() {
            assert!(place.join(path).is_file(), "{path}");
        }
        let refused =
            new(&catalogue, "mine", LockTemplate::Redis, Some(&place), None).expect_err("the folder exists");
        assert!(refused.to_string().contains("nothing is overwritten"), "{refused}");
        let nowhere = new(&catalogue, "mine", LockTemplate::Redis, Some(&place.join("x")), Some(&place))
            .expect_err("no checkout");
        assert!(nowhere.to_string().contains("is not a checkout of fencepost"), "{nowhere}");
    }
}
