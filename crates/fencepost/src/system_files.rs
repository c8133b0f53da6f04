//! Adds real systems to the catalogue: the files in the folder `systems`, those that `--lock` names by their path, and
//! the shipped ones whose names are still free.

use crate::command::Command;
use crate::output::print_stderr;
use crate::toml_format;
use fencepost_model::Descriptor;
use fencepost_scenario::{Diagnostic, Diagnostics};
use fencepost_sweep::{Catalogue, Refused, TextFile};
use fencepost_systems::{FileMistake, RealSystem, SHIPPED_SYSTEMS, SYSTEM_FORMAT, SystemFile};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

pub(crate) const SYSTEM_FOLDER: &str = "systems";
/// Holds a link to each file that was named elsewhere, so that `replay` and `shrink` find its system by name.
const LINK_FOLDER: &str = ".fencepost/systems";
/// Holds the clients of the shipped systems, once one of them has run.
const SHIPPED_FOLDER: &str = ".fencepost/shipped";

const HELP: &str = "`fencepost new system NAME` writes a system file to start from";

/// A system file, and the paths by which the command line names it.
struct Found {
    path: PathBuf,
    typed: Vec<String>,
}

pub(crate) fn add_systems(mut catalogue: Catalogue, command: &Command) -> Result<Catalogue, Refused> {
    let Some(listed) = listed_locks(command) else { return Ok(catalogue) };
    let mut all = BTreeMap::new();
    for folder in [LINK_FOLDER, SYSTEM_FOLDER] {
        for path in fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
            let name = path.to_str().and_then(Descriptor::name_of_system_file).filter(|_| path.is_file());
            all.extend(name.map(|name| (name, Found { path, typed: Vec::new() })));
        }
    }
    let listed: Vec<&str> = listed.iter().flat_map(|list| list.split(',')).map(str::trim).collect();
    for typed in &listed {
        match Descriptor::name_of_system_file(typed) {
            // The path outranks a link to another file of this name.
            Some(name) if shipped_file(typed).is_some() => drop(all.remove(&name)),
            Some(name) => add_typed(&mut all, name, typed)?,
            None => {}
        }
    }
    let taken = Vec::from_iter(all.keys().cloned());
    for (name, Found { path, typed }) in all {
        if catalogue.system(&name).is_some() && typed.is_empty() {
            continue;
        }
        let is_named = !typed.is_empty() || listed.contains(&&*name);
        match read(&catalogue, &name, &path) {
            Ok(system) => {
                link(&name, &path, &typed)?;
                catalogue = catalogue.with_real_system(system, &typed);
            }
            Err(refused) if is_named => return Err(refused),
            // The folder may hold files of other tools.
            Err(_) if !TextFile::SYSTEM.read_lossy(&path).is_ok_and(|it| it.text.contains("client")) => {}
            Err(_) => {
                let path = path.display();
                print_stderr(&format!(
                    "note: `{path}` has a mistake; `fencepost run --lock {path}` shows it\n"
                ));
            }
        }
    }
    Ok(add_shipped(catalogue, &taken, &listed))
}

fn add_shipped(mut catalogue: Catalogue, taken: &[String], listed: &[&str]) -> Catalogue {
    let folder = std::env::current_dir().unwrap_or_default().join(SHIPPED_FOLDER);
    for (file, text) in SHIPPED_SYSTEMS {
        let is_free = |name: &String| !taken.contains(name) && catalogue.system(name).is_none();
        // Parsing fails only if the user's own systems leave no room.
        if let Some(name) = Descriptor::name_of_system_file(file).filter(is_free)
            && let Ok(system) = parse(&name, file, text, folder.clone())
        {
            let typed = listed.iter().filter(|it| shipped_file(it) == Some(file)).map(|it| (*it).to_owned());
            catalogue = catalogue.with_real_system(system.shipped(), &Vec::from_iter(typed));
        }
    }
    catalogue
}

/// The shipped file that has this path in a clone; `None` if there is none, or if the path exists here.
fn shipped_file(typed: &str) -> Option<&'static str> {
    let path = Path::new(typed.trim_start_matches("./"));
    let mut files = SHIPPED_SYSTEMS.iter().map(|(file, _)| *file);
    files.find(|file| path == Path::new(SYSTEM_FOLDER).join(file) && path.symlink_metadata().is_err())
}

/// The locks on the command line; `None` for a command that has no use for real systems.
fn listed_locks(command: &Command) -> Option<Vec<String>> {
    let listed: Option<&[String]> = match command {
        Command::Verify(args) => {
            return Some(args.what.iter().filter(|it| !is_scenario_file(it)).cloned().collect());
        }
        Command::Compare(args) => {
            return Some(
                args.names().into_iter().filter(|it| !is_scenario_file(it)).map(str::to_owned).collect(),
            );
        }
        Command::Run(args) => Some(&args.lock),
        Command::Explore(args) => Some(args.lock.as_slice()),
        Command::Margin(args) => {
            let named = Some(&args.scenario).filter(|it| !is_scenario_file(it));
            return Some(args.lock.iter().chain(named).cloned().collect());
        }
        Command::Necessary(args) => Some(args.lock.as_slice()),
        Command::Replay(_)
        | Command::Shrink(_)
        | Command::Report(_)
        | Command::List(_)
        | Command::Explain(_) => Some(&[]),
        _ => None,
    };
    listed.map(<[String]>::to_vec)
}

/// Whether this is the path of a TOML file that lacks the key `client` of a system file.
fn is_scenario_file(path: &str) -> bool {
    let is_client = |line: &str| {
        line.split('=').next().is_some_and(|key| key.trim().trim_matches(['"', '\'']) == "client")
    };
    path.ends_with(".toml")
        && shipped_file(path).is_none()
        && !TextFile::SYSTEM.read_lossy(path).is_ok_and(|it| it.text.split(['\r', '\n']).any(is_client))
}

fn add_typed(all: &mut BTreeMap<String, Found>, name: String, typed: &str) -> Result<(), Refused> {
    let real_path = fs::canonicalize(typed).map_err(|error| Refused::unreadable(typed, error, HELP))?;
    let new = || Found { path: typed.into(), typed: Vec::new() };
    let found = all.entry(name.clone()).or_insert_with(new);
    if found.path.starts_with(LINK_FOLDER) {
        *found = new();
    }
    if fs::canonicalize(&found.path).is_ok_and(|known| known != real_path) {
        let message = format!("`{typed}` and `{}` are both called `{name}`", found.path.display());
        return Err(Refused::bad(message, "a system is named after its file: give one of them another name"));
    }
    found.typed.push(typed.to_owned());
    Ok(())
}

/// Remembers a file that the command line names outside [`SYSTEM_FOLDER`].
fn link(name: &str, path: &Path, typed: &[String]) -> Result<(), Refused> {
    let Some(file) =
        path.file_name().filter(|file| !typed.is_empty() && path != Path::new(SYSTEM_FOLDER).join(file))
    else {
        return Ok(());
    };
    let link = Path::new(LINK_FOLDER).join(file);
    let make = || {
        let target = fs::canonicalize(path)?;
        if fs::canonicalize(&link).is_ok_and(|known| known == target) {
            return Ok(());
        }
        fs::create_dir_all(LINK_FOLDER)?;
        if link.is_symlink() {
            fs::remove_file(&link)?;
        }
        std::os::unix::fs::symlink(target, &link)
    };
    let help = format!("it lets later commands find `{name}`; a file in `{SYSTEM_FOLDER}` needs no link");
    make().map_err(|error| Refused::unwritable(&link, error, &help))
}

fn read(catalogue: &Catalogue, name: &str, path: &Path) -> Result<RealSystem, Refused> {
    let shown = &*path.display().to_string();
    if !is_valid_name(name) || catalogue.system(name).is_some() {
        let help = "a system is named after its file: use a new name of lower-case letters, digits and `-`";
        return Err(Refused::bad(format!("`{shown}` cannot be called `{name}`"), help));
    }
    let unreadable = |error| Refused::unreadable(path, error, HELP);
    // A carriage return would become part of a command that has several lines.
    let text = TextFile::SYSTEM.read(path).map_err(unreadable)?.replace("\r\n", "\n");
    let mut folder = fs::canonicalize(path).map_err(unreadable)?;
    folder.pop();
    parse(name, shown, &text, folder)
}

fn parse(name: &str, shown: &str, text: &str, folder: PathBuf) -> Result<RealSystem, Refused> {
    let (text, format) = (&*toml_format::check(shown, text, SYSTEM_FORMAT)?, toml_format::number(text));
    let mut file: SystemFile =
        toml::from_str(text).map_err(|error| toml_format::mistake((shown, text), &error, "system", HELP))?;
    file.is_strict = format >= 3;
    RealSystem::new(name, folder, file).map_err(|FileMistake { span, message, help, .. }| {
        let mistake = Diagnostic { code: "system", span, message, label: "here".to_owned(), help };
        Refused::Diagnostics(vec![Diagnostics::one(shown, text, mistake)])
    })
}

/// Whether a name can stand in a case such as `crash/real-etcd@3`.
pub(crate) fn is_valid_name(name: &str) -> bool {
    let is_plain = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-';
    name.len() <= 40
        && name.chars().all(is_plain)
        && !name.is_empty()
        && !name.ends_with('-')
        && !name.ends_with("-fenced")
}
