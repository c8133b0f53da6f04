//! The keys of a system file, and the checks that go beyond their types.

use crate::placeholders;
use fencepost_model::{ClientProfile, Span};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Component, Path, PathBuf};
use toml::Spanned;

/// The newest format of system files.
pub const SYSTEM_FORMAT: u32 = 3;

const MAX_SERVERS: u64 = 32;
const MAX_SETTLE: Span = Span::from_secs(600);
/// The prefix of the names of the servers at the top of the file.
pub(crate) const NODE: &str = "node";
/// Words that already name a target of faults.
const TAKEN: [&str; 9] =
    [NODE, "store", "server", "leader", "holder", "client", "resource", "provider", "probe"];

pub(crate) type Text = Spanned<String>;

/// A system file. docs/systems.md explains the keys.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SystemFile {
    /// Whether the client promises exact waits and loss notices, as it does from format 3 on. The file's reader sets it.
    #[serde(skip)]
    pub is_strict: bool,
    pub(crate) about: Option<String>,
    #[serde(default)]
    pub(crate) tokens: bool,
    #[serde(default)]
    pub(crate) dirsync: bool,
    servers: Spanned<u64>,
    server: Text,
    prepare: Option<Text>,
    #[serde(default)]
    files: BTreeMap<Text, Text>,
    pub(crate) leader: Option<Text>,
    settle: Option<Text>,
    /// The programs that have to be installed, each with the command that installs it.
    #[serde(default)]
    pub(crate) needs: BTreeMap<Text, Text>,
    pub(crate) build: Option<String>,
    pub(crate) promises: Option<Spanned<Vec<Text>>>,
    pub(crate) tolerates: Option<Vec<Text>>,
    pub(crate) client: Text,
    #[serde(default)]
    pub(crate) offers: Vec<Text>,
    pub(crate) poll: Option<Text>,
    #[serde(rename = "lock-delay")]
    pub(crate) lock_delay: Option<Text>,
    /// The reason for each known finding, by its name.
    #[serde(default)]
    pub(crate) accept: BTreeMap<Text, Text>,
    #[serde(default)]
    others: BTreeMap<Text, ServerGroup>,
}

/// A system file without mistakes, and its place.
pub(crate) struct CheckedSystem {
    pub file: SystemFile,
    /// The folder of the file, in which its commands run.
    pub folder: PathBuf,
    pub settle: Span,
    pub client: ClientProfile,
}

/// Servers that have one command.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ServerGroup {
    pub servers: Spanned<u64>,
    pub server: Text,
    pub prepare: Option<Text>,
    #[serde(default)]
    pub files: BTreeMap<Text, Text>,
}

/// A mistake at a place in a system file.
#[derive(Debug)]
#[non_exhaustive]
pub struct FileMistake {
    pub span: Range<usize>,
    pub message: String,
    pub help: String,
}

pub(crate) fn mistake<T>(
    at: &Spanned<T>,
    message: impl Into<String>,
    help: impl Into<String>,
) -> FileMistake {
    FileMistake { span: at.span(), message: message.into(), help: help.into() }
}

/// Looks up each word. `verb` completes "a real system cannot … this".
pub(crate) fn find_all<T: Copy>(
    words: &[Text],
    known: &[T],
    word_of: fn(T) -> &'static str,
    verb: &str,
) -> Result<Vec<T>, FileMistake> {
    let find = |word: &Text| {
        known.iter().copied().find(|it| word_of(*it) == word.get_ref()).ok_or_else(|| {
            let all = Vec::from_iter(known.iter().map(|it| word_of(*it))).join("`, `");
            mistake(word, format!("a real system cannot {verb} this"), format!("choose from `{all}`"))
        })
    };
    words.iter().map(find).collect()
}

impl SystemFile {
    /// The groups of servers with their names, beginning with [`NODE`].
    pub(crate) fn groups(&self) -> Vec<(String, ServerGroup)> {
        let (servers, server, files) = (self.servers.clone(), self.server.clone(), self.files.clone());
        let nodes = ServerGroup { servers, server, prepare: self.prepare.clone(), files };
        let others = self.others.iter().map(|(name, group)| (name.get_ref().clone(), group.clone()));
        std::iter::once((NODE.to_owned(), nodes)).chain(others).collect()
    }

    /// The time for which the servers run alone once they have a leader.
    pub(crate) fn settle(&self) -> Result<Span, FileMistake> {
        let Some(text) = &self.settle else { return Ok(Span::from_secs(1)) };
        let span = text.get_ref().parse().ok().filter(|span| *span <= MAX_SETTLE);
        span.ok_or_else(|| mistake(text, "this is no time of at most 10 minutes", "write it like `\"12s\"`"))
    }

    pub(crate) fn check(&self) -> Result<(), FileMistake> {
        self.others.keys().try_for_each(check_group_name)?;
        let (groups, mut total) = (self.groups(), 0_u64);
        for (_, ServerGroup { servers, .. }) in &groups {
            total = total.saturating_add(*servers.get_ref());
            if *servers.get_ref() == 0 || total > MAX_SERVERS {
                let help = format!("a group has at least 1 server, and a system at most {MAX_SERVERS}");
                return Err(mistake(
                    servers,
                    format!("{} servers are not possible", servers.get_ref()),
                    help,
                ));
            }
        }
        let commands = groups.iter().flat_map(|(_, group)| group.prepare.iter().chain([&group.server]));
        let commands = commands.chain([&self.client]);
        let pairs = self.needs.iter().chain(&self.accept).flat_map(|(key, value)| [key, value]);
        if let Some(empty) =
            commands.clone().chain(&self.leader).chain(pairs).find(|it| it.get_ref().trim().is_empty())
        {
            return Err(mistake(empty, "this text is empty", "docs/systems.md has an example"));
        }
        let files = || groups.iter().flat_map(|(_, group)| &group.files);
        files().try_for_each(|(name, _)| check_file_name(name))?;
        let known = placeholders::names(&groups);
        commands.chain(files().map(|(_, text)| text)).try_for_each(|text| placeholders::check(text, &known))
    }
}

fn check_group_name(name: &Text) -> Result<(), FileMistake> {
    let word = name.get_ref().as_str();
    if word.is_empty() || word.len() > 20 || !word.bytes().all(|it| it.is_ascii_lowercase()) {
        return Err(mistake(name, "this cannot be the name of servers", "use up to 20 letters from a to z"));
    }
    match TAKEN.contains(&word) {
        true => {
            Err(mistake(name, format!("`{word}` already names a target of faults"), "choose another name"))
        }
        false => Ok(()),
    }
}

fn check_file_name(name: &Text) -> Result<(), FileMistake> {
    let path = Path::new(name.get_ref());
    match path.file_name().is_some() && path.components().all(|part| matches!(part, Component::Normal(_))) {
        true => Ok(()),
        false => {
            Err(mistake(name, "this file is not in the server's folder", "use a name such as `\"a.conf\"`"))
        }
    }
}
