//! Reads every value that an application's files give to one key. No other value of those files leaves this module.
//!
//! Frameworks differ in which of two values wins, so none is imitated, and both are reported.

mod files;
mod formats;
mod listing;
mod placeholder;
mod yaml;

use super::reference::{OtherPlace, Place, Problem, Reading, Reference, Selector};
use super::source;
use fencepost_scenario::nearest;
use files::{ConfigFile, is_spelling_of};
use formats::{Format, Setting};
use listing::{in_folder, is_same_file};
use placeholder::{Placeholder, is_unfilled, names_in};
use std::collections::BTreeSet;
use std::path::Path;

/// The most values that are looked at for one key. It also ends circles of placeholders.
const MOST_VALUES: usize = 200;
const MOST_VALUE_BYTES: usize = 1_000;

/// `folder` is that of the job file.
pub(super) fn read(folder: &Path, reference: &Reference, selector: Selector<'_>) -> Result<Reading, Problem> {
    let path = in_folder(folder, &reference.from);
    let key = match selector {
        Selector::Key(key) => key,
        Selector::Pattern(_) => "",
    };
    let mut files = vec![named_file(&path, selector)?];
    let listed = reference.listed_files();
    let candidates = listing::candidates(folder, &path, listed.as_deref())?;
    let (own, mut candidates): (Vec<_>, Vec<_>) =
        candidates.into_iter().partition(|it| is_same_file(it, &path));
    let is_source = files[0].is_source();
    let mut unreadable = Vec::new();
    if is_source && listed.is_some() {
        candidates.retain(|other| match listed_beside_source(&files[0], other, selector) {
            Ok(None) => true,
            Ok(Some(file)) => {
                files.push(file);
                false
            }
            Err(problem) => {
                unreadable.push((other.clone(), problem));
                false
            }
        });
    }
    // A name in source code is no key of the configuration beside it, unless the job file says so.
    let searches_key = !is_source || listed.is_some();
    let names = BTreeSet::from_iter(Some(key.to_owned()).filter(|key| searches_key && !key.is_empty()));
    unreadable.extend(files::add_relevant(&mut files, candidates, names));

    let application =
        Application { files: &files, reference, key, searches_key, searches_named_file: !own.is_empty() };
    let mut reading = application.read()?;
    reading.others.extend(unreadable.into_iter().map(|(path, problem)| OtherPlace {
        label: String::new(),
        place: Place { file: path.display().to_string(), line: 1, key: key.to_owned() },
        text: Err(problem),
    }));
    Ok(reading)
}

/// Reads a file under `overrides` of a value in source code. `None` if it has to be searched as configuration.
fn listed_beside_source(
    named: &ConfigFile,
    path: &Path,
    selector: Selector<'_>,
) -> Result<Option<ConfigFile>, Problem> {
    let is_alike = Format::of(path).is_none() || path.extension() == named.path.extension();
    if is_alike {
        return named_file(path, selector).map(Some);
    }
    let has_placeholder = named.settings.iter().any(|it| names_in(&it.value).next().is_some());
    match selector {
        Selector::Pattern(_) if !has_placeholder => {
            let why =
                "the pattern names no key to look for there, so write `{ from = FILE, key = KEY }` for it";
            Err(Problem::new(why, "name the key in the entry of `overrides`"))
        }
        _ => Ok(None),
    }
}

/// A pattern reads any file as source code.
fn named_file(path: &Path, selector: Selector<'_>) -> Result<ConfigFile, Problem> {
    let keys = match selector {
        Selector::Key(key) => BTreeSet::from([key.to_owned()]),
        Selector::Pattern(_) => BTreeSet::new(),
    };
    let text = files::read(path, &keys)?;
    let key = match (Format::of(path), selector) {
        (Some(format), Selector::Key(_)) => return ConfigFile::parse(path, text, format),
        (None, Selector::Key(key)) => key,
        (_, Selector::Pattern(_)) => "",
    };
    let found = source::read(path, &text, selector)?;
    let line = found.as_ref().map_or(1, |it| it.line);
    let setting = found.map(|it| Setting { key: key.to_owned(), value: it.text, document: 1 });
    Ok(ConfigFile::of_source(path, setting, line))
}

/// One setting, by its indexes.
#[derive(Clone, Copy, PartialEq)]
struct SettingId {
    file: usize,
    index: usize,
}

/// A value, some of whose placeholders may have been filled.
struct Filling {
    text: String,
    /// The setting that was filled in last.
    origin: SettingId,
    /// The first placeholder whose default was taken.
    defaulted: Option<String>,
}

struct Application<'a> {
    /// The first is the one that the job file names.
    files: &'a [ConfigFile],
    reference: &'a Reference,
    key: &'a str,
    /// Whether other settings with the name of the key count.
    searches_key: bool,
    /// Whether a second value in the named file counts.
    searches_named_file: bool,
}

impl Application<'_> {
    fn read(&self) -> Result<Reading, Problem> {
        let is_in_document = |id: &SettingId| {
            id.file > 0 || self.reference.document.is_none_or(|number| number == self.setting(*id).document)
        };
        let is_named = |id: &SettingId| id.file == 0 && self.setting(*id).key == self.key;
        let named = self.all().filter(is_in_document).find(is_named);
        let of_pattern = self.all().filter(|id| self.key.is_empty() && self.files[id.file].is_source());
        let others = self.spellings_of(self.key).filter(|_| self.searches_key).chain(of_pattern);
        let others = others.filter(is_in_document).filter(|id| Some(*id) != named);
        let mut fillings = self.fillings(named.into_iter().chain(others).collect())?.into_iter();

        let mut reading = match named.and_then(|_| fillings.next()) {
            Some(Filling { text, origin, defaulted }) => Reading {
                text: whole(&text)?,
                place: Place { key: self.key.to_owned(), ..self.place_of(origin) },
                note: defaulted
                    .map(|name| format!("is the default for `{name}`, which a deployment may set")),
                others: Vec::new(),
            },
            None => self.default()?,
        };
        let differs = |it: &Filling| whole(&it.text).ok().as_ref() != Some(&reading.text);
        let other = |Filling { text, origin, .. }: Filling| OtherPlace {
            label: self.label(origin),
            place: self.place_of(origin),
            text: whole(&text),
        };
        let others = fillings.filter(differs).map(other).collect();
        reading.others = others;
        Ok(reading)
    }

    /// The reading of a key that the named file lacks.
    fn default(&self) -> Result<Reading, Problem> {
        let file = &self.files[0];
        if let Some(text) = self.reference.default.clone() {
            let place = Place { file: file.path.display().to_string(), line: 1, key: self.key.to_owned() };
            let note = Some("is missing, so the job file's `default` counts".to_owned());
            return Ok(Reading { text, place, note, others: Vec::new() });
        }
        if file.is_source() {
            let help = "`key` finds `NAME = VALUE`, `NAME: VALUE` and `NAME(VALUE)`, and `pattern` anything else; \
                        neither sees comments";
            return Err(Problem::new("has no match", help));
        }
        let near =
            nearest(self.key, file.settings.iter().map(|it| it.key.as_str())).filter(|it| *it != self.key);
        let why = near.map_or("is missing".to_owned(), |near| format!("is missing; did you mean `{near}`?"));
        Err(Problem::new(why, "name a single value, with dots between the parts of its key"))
    }

    /// Every value that these settings can have. The first is the one that the first setting has by its own document.
    fn fillings(&self, settings: Vec<SettingId>) -> Result<Vec<Filling>, Problem> {
        let unfilled = |id| Filling { text: self.setting(id).value.clone(), origin: id, defaulted: None };
        let (mut open, mut done) = (Vec::from_iter(settings.into_iter().rev().map(unfilled)), Vec::new());
        for _ in 0..MOST_VALUES {
            let Some(filling) = open.pop() else { return Ok(done) };
            let next = self.with_placeholder_filled(&filling);
            if next.is_empty() {
                done.push(filling);
            }
            open.extend(next.into_iter().rev());
        }
        let why = format!("is set in over {MOST_VALUES} places, or its placeholders form a circle");
        Err(Problem::new(why, "name the files that count under `overrides`"))
    }

    /// The values that the first placeholder can give. A setting of the same document leaves its default no chance.
    fn with_placeholder_filled(&self, filling: &Filling) -> Vec<Filling> {
        let placeholder =
            Placeholder::first_in(&filling.text).filter(|_| filling.text.len() <= MOST_VALUE_BYTES);
        let Some(placeholder) = placeholder else { return Vec::new() };
        let document_of = |id: SettingId| (id.file, self.setting(id).document);
        let is_near = |id: &SettingId| {
            document_of(*id) == document_of(filling.origin) && self.setting(*id).key == placeholder.name
        };
        let is_no_circle =
            |id: &SettingId| !names_in(&self.setting(*id).value).any(|it| it == placeholder.name);
        let near = self.all().filter(is_no_circle).find(is_near);
        let others = self.spellings_of(placeholder.name).filter(is_no_circle).filter(|id| Some(*id) != near);

        let by_setting = |origin| Filling {
            text: placeholder.filled(&self.setting(origin).value),
            origin,
            defaulted: filling.defaulted.clone(),
        };
        let by_default = placeholder.default.map(|default| Filling {
            text: placeholder.filled(default),
            origin: filling.origin,
            defaulted: filling.defaulted.clone().or(Some(placeholder.name.to_owned())),
        });
        near.map(by_setting)
            .or(by_default)
            .into_iter()
            .chain(others.take(MOST_VALUES).map(by_setting))
            .collect()
    }

    /// The words of a setting's file name and key that the named place lacks, or else the number of its document.
    fn label(&self, id: SettingId) -> String {
        let words = |file: &ConfigFile, key: &str| {
            let text = format!("{} {key}", file.path.file_name().unwrap_or_default().to_string_lossy());
            let all = text.split(|it: char| !it.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
            Vec::from_iter(all.map(str::to_lowercase))
        };
        let Setting { key, document, .. } = self.setting(id);
        let named = words(&self.files[0], self.key);
        let mut own = words(&self.files[id.file], key);
        own.retain(|word| !named.contains(word) && !named.concat().contains(word.as_str()));
        own.truncate(2);
        own.extend((*document > 1).then(|| format!("document-{document}")));
        if own.is_empty() { "other".to_owned() } else { own.join("-") }
    }

    fn all(&self) -> impl Iterator<Item = SettingId> {
        let ids = |(file, it): (usize, &ConfigFile)| {
            (0..it.settings.len()).map(move |index| SettingId { file, index })
        };
        self.files.iter().enumerate().flat_map(ids)
    }

    /// The settings with this name in the files that count.
    fn spellings_of(&self, name: &str) -> impl Iterator<Item = SettingId> {
        let counts = |id: &SettingId| id.file > 0 || self.searches_named_file;
        self.all().filter(counts).filter(move |id| is_spelling_of(&self.setting(*id).key, name))
    }

    fn setting(&self, id: SettingId) -> &Setting {
        &self.files[id.file].settings[id.index]
    }

    fn place_of(&self, id: SettingId) -> Place {
        self.files[id.file].place_of(id.index)
    }
}

/// Fails if the value is empty, or still has a placeholder.
fn whole(value: &str) -> Result<String, Problem> {
    if is_unfilled(value) {
        let help = "give it a default, as in `${LEASE:30s}`, or name the file that has the value";
        return Err(Problem::new("is a placeholder without a default", help));
    }
    match value.trim() {
        "" => Err(Problem::new("is empty", "give it a value")),
        value => Ok(value.to_owned()),
    }
}
