//! `fencepost new try`: writes a commented file with options for `fencepost try`.

use super::CreatedFiles;
use crate::typed_command::quoted_path;
use fencepost_inputs::proposal::{Proposed, TryProposal};
use fencepost_model::bad_bytes;
use fencepost_sweep::Refused;
use fencepost_sweep::store::quoted;
use std::path::{Path, PathBuf};
use toml::Value;

pub(super) const FILE: &str = "try.toml";
const TEMPLATE: &str = include_str!("try.toml");

/// Writes an options file for the project in the current folder, and returns the message for the user.
pub(super) fn new(out: Option<&Path>, program: &[String]) -> Result<String, Refused> {
    let path = out.map_or(PathBuf::from(FILE), Path::to_owned);
    let (proposal, mut created) = (TryProposal::of(Path::new(".")), CreatedFiles::default());
    write(&path, program, &proposal, &mut created)?;
    let first = match &proposal.program {
        _ if !program.is_empty() => "",
        Some(_) if proposal.session.is_some() => "check the file, then:\n       ",
        Some(_) => "check the file, and set `request` if the program is a service, then:\n       ",
        None => "name your program in it, then: ",
    };
    let build: String = proposal.build.iter().map(|command| format!("{command}\n       ")).collect();
    Ok(created.describe(&format!("{first}{build}fencepost try {}", quoted_path(&path))))
}

/// Writes the file, and lists the proposals in it. A `program` that is not empty replaces the proposed one.
pub(super) fn write(
    path: &Path,
    program: &[String],
    proposal: &TryProposal,
    created: &mut CreatedFiles,
) -> Result<(), Refused> {
    let text = text(program, proposal);
    if text.contains(bad_bytes::MARK) && !proposal.bad_lines.is_empty() {
        let lines = proposal.bad_lines.join(" or ");
        return Err(Refused::bad(format!("a value in {lines} {}", bad_bytes::CAUSE), bad_bytes::HELP));
    }
    created.write(path, text)?;
    if let Some(found) = proposal.program.as_ref().filter(|_| program.is_empty()) {
        let words: Vec<String> = found.value.iter().map(|word| quoted(word)).collect();
        created.found(&format!("the program `{}`", words.join(" ")), &found.file);
    }
    for (_, noun, all) in beside_program(program, proposal) {
        all.iter().for_each(|found| created.found(&format!("the {noun} `{}`", found.value), &found.file));
    }
    if let Some(found) = &proposal.before {
        created.found(&format!("the migration `{}`", found.value), &found.file);
    }
    for found in &proposal.servers {
        created.found(&format!("{} on port {}", found.value.0.key, found.value.1), &found.file);
    }
    proposal.notes.iter().for_each(|note| created.note(note.clone()));
    Ok(())
}

/// The proposals that belong to the proposed program, each with its key and its noun. Empty if a program is typed.
fn beside_program<'a>(
    program: &[String],
    proposal: &'a TryProposal,
) -> Vec<(&'static str, &'static str, &'a [Proposed<String>])> {
    let mut all = vec![
        ("session", "session", proposal.session.as_slice()),
        ("worker", "worker", &proposal.workers),
        ("scheduler", "scheduler", &proposal.schedulers),
        ("own-folder", "private folder", &proposal.own_folders),
    ];
    all.retain(|(.., found)| program.is_empty() && !found.is_empty());
    all
}

/// The template, with the known values in place of its examples.
fn text(program: &[String], proposal: &TryProposal) -> String {
    let proposed = proposal.program.as_ref().map(|found| found.value.as_slice());
    let mut values: Vec<(&str, Value)> = Vec::new();
    values.extend(beside_program(program, proposal).into_iter().map(|(key, _, all)| match key {
        "session" => (key, all[0].value.as_str().into()),
        _ => (key, all.iter().map(|found| found.value.as_str()).collect::<Vec<_>>().into()),
    }));
    let program = Some(program).filter(|typed| !typed.is_empty()).or(proposed);
    values.extend(program.map(|words| ("program", words.to_vec().into())));
    values.extend(proposal.before.iter().map(|found| ("before", found.value.as_str().into())));
    values.extend(proposal.servers.iter().map(|found| match found.value {
        (server, port) if server.key == "postgres" => (server.key, port.to_string().into()),
        (server, port) => (server.key, i64::from(port).into()),
    }));
    let line = |line: &str| {
        let key = line.trim_start_matches("# ").split_once(" = ").map(|(key, _)| key);
        let known = values.iter().find(|(other, _)| Some(*other) == key);
        known.map_or(format!("{line}\n"), |(key, value)| format!("{key} = {value}\n"))
    };
    TEMPLATE.lines().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::try_program::Options;

    #[test]
    fn the_file_to_start_from_is_right_and_so_is_what_it_leaves_out() {
        let options: Options = toml::from_str(TEMPLATE).expect("the file is valid");
        assert_eq!(options.copies, Some(2));
        let typed = ["sh", "-c", r#"echo "it's" \ here"#].map(str::to_owned);
        let options: Options =
            toml::from_str(&text(&typed, &TryProposal::default())).expect("the file is valid");
        assert_eq!(options.program, typed);
        let uncommented =
            |line: &'static str| line.strip_prefix("# ").filter(|rest| rest.contains(" = ")).unwrap_or(line);
        let all = TEMPLATE.lines().map(uncommented).collect::<Vec<_>>().join("\n");
        let options: Options = toml::from_str(&all).unwrap_or_else(|error| panic!("{error}\n{all}"));
        assert!(options.before.is_some() && options.after.is_some() && !options.lock.is_empty());
        assert!(options.inside.is_some() && options.effect.is_some() && options.preset.is_some());
        assert_eq!(options.faults.len(), 2);
    }
}
