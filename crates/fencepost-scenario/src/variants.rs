//! Reads variants: locks with their settings, defects and gate, checked against their descriptors.

use crate::cure::SAME_TRANSACTION_HELP;
use crate::keys;
use crate::preset;
use crate::read;
use crate::section::{Section, Value, Word, in_file_order, table_of};
use crate::setting::setting_value;
use crate::usual_names::{in_lower_case, model_name, nearest_model};
use crate::{Diagnostics, Variant, Vocabulary, synonyms, toml_text, words};
use fencepost_model::{Commit, Descriptor, Gate};

pub(crate) struct Variants {
    /// The valid variants, in the order of the file.
    pub(crate) valid: Vec<Variant>,
    /// Names of invalid variants. `[expect]` may name them without causing another error.
    pub(crate) invalid: Vec<String>,
    /// The names of the variants that come from `lock-list` or `locks`.
    pub(crate) listed: Vec<String>,
}

/// The `lock` and `settings` at the top of the file, for variants that name no lock.
enum Inherited {
    Absent,
    /// The top-level lock or its settings have an error, which has already been reported.
    Invalid,
    Lock(Box<Variant>),
    /// There are `settings` but no `lock`. They apply to `locks`, and to variants that are named after their lock.
    Settings,
    /// There are `settings`, and only the locks of `lock-list` can take them.
    ListSettings,
}

pub(crate) fn variants(top: &Section<'_>, vocabulary: &Vocabulary, errors: &mut Diagnostics) -> Variants {
    let before = errors.len();
    let shared =
        top.get("lock-list").and_then(|value| lock_list(top, value, vocabulary, errors)).unwrap_or_default();
    let locks = top.words("locks", errors).unwrap_or_default();
    let listed = shared.iter().map(|it| it.name.clone()).chain(locks.iter().map(|it| in_lower_case(it.text)));
    let listed = Vec::from_iter(listed);
    let tables = top.get("variant").and_then(|value| table_of("variant", value, errors));
    let (additions, tables): (Vec<_>, Vec<_>) = tables
        .map(in_file_order)
        .unwrap_or_default()
        .into_iter()
        .partition(|(name, table)| listed.iter().any(|it| it == name.text) && !states_design(table));
    additions.iter().for_each(|(_, table)| _ = Section::of(&keys::VARIANT, table, errors));
    let inherited = inherited(top, &tables, vocabulary, errors);
    let mut found: Vec<(usize, Variant)> = Vec::new();
    let mut invalid: Vec<String> = Vec::new();
    for variant in shared {
        let name = variant.name.clone();
        let variant = match inherited {
            // The locks of a list would repeat each other's errors.
            Inherited::ListSettings if !invalid.is_empty() => None,
            Inherited::ListSettings => with_shared_settings(variant, top, errors),
            _ => Some(variant),
        };
        invalid.extend(variant.is_none().then_some(name));
        found.extend(variant.map(|variant| (0, variant)));
    }
    let mut add = |variant: Option<Variant>, name: Word<'_>, errors: &mut Diagnostics| {
        let Some(variant) = variant else {
            invalid.push(name.text.to_owned());
            return;
        };
        if found.iter().any(|(_, known)| known.name == variant.name) {
            let message = format!("two variants are called {}", words::quote(name.text));
            errors.add("two-variants", name.span, message, "another one has this name", "rename one of them");
        } else {
            found.push((name.span.start, variant));
        }
    };
    for word in locks {
        let variant = lock(&word, vocabulary, errors);
        let variant = match inherited {
            Inherited::Settings => variant.and_then(|variant| with_shared_settings(variant, top, errors)),
            _ => variant,
        };
        add(variant, word, errors);
    }
    for (name, value) in tables {
        let section = Section::of(&keys::VARIANT, value, errors);
        add(section.and_then(|it| variant(&name, &it, (top, &inherited), vocabulary, errors)), name, errors);
    }
    if let (Inherited::Lock(variant), true) = (&inherited, has_only_a_lock(top)) {
        found.push((0, (**variant).clone()));
    }
    if found.is_empty() && errors.len() == before {
        let help = "add `locks = [\"…\"]`, or a table such as `[variant.plain]`";
        errors.add("no-variant", 0..0, "a scenario needs at least one variant", "no lock is named", help);
    }
    found.sort_by_key(|(position, _)| *position);
    let valid = found.into_iter().map(|(_, variant)| variant).collect();
    Variants { valid, invalid, listed }
}

/// Whether a variant's table says anything about its lock. If not, it can add floors or times to a listed lock.
fn states_design(table: &Value<'_>) -> bool {
    keys::DESIGN.keys.iter().any(|key| table.get_ref().get(key.name).is_some())
}

/// Whether the `lock` at the top is the file's one variant.
fn has_only_a_lock(top: &Section<'_>) -> bool {
    ["variant", "locks", "lock-list"].iter().all(|key| top.get(key).is_none())
}

/// `tables` are those that define a variant.
fn inherited(
    top: &Section<'_>,
    tables: &[(Word<'_>, &Value<'_>)],
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> Inherited {
    if top.get("lock").is_none() && top.get("settings").is_none() {
        return Inherited::Absent;
    }
    let without_lock = tables.iter().filter(|(_, table)| table.get_ref().get("lock").is_none());
    let without_lock: Vec<&str> = without_lock.map(|(name, _)| name.text).collect();
    let has_locks =
        top.get("locks").is_some_and(|locks| locks.get_ref().as_array().is_none_or(|all| !all.is_empty()));
    if top.get("lock").is_none()
        && (has_locks || without_lock.iter().any(|name| vocabulary.variant_called(name).is_some()))
    {
        return Inherited::Settings;
    }
    if top.get("lock").is_none() && top.get("lock-list").is_some() {
        return Inherited::ListSettings;
    }
    let before = errors.len();
    let lock = top.require("lock", errors).and_then(|value| lock_or_preset(None, value, vocabulary, errors));
    let Some(mut variant) = lock else { return Inherited::Invalid };
    settings(&mut variant, top, errors);
    if without_lock.is_empty() && !has_only_a_lock(top) {
        let help = "add a table such as `[variant.plain]` that has no `lock` of its own";
        errors.add("no-variant", top.key_span("lock"), "no variant uses this lock", "never run", help);
    }
    if errors.len() == before { Inherited::Lock(Box::new(variant)) } else { Inherited::Invalid }
}

/// Applies the settings at the top of the file to one of several locks. Reports each setting that the lock lacks.
fn with_shared_settings(
    mut variant: Variant,
    top: &Section<'_>,
    errors: &mut Diagnostics,
) -> Option<Variant> {
    let before = errors.len();
    let Descriptor { name: lock, settings: specs, .. } = variant.descriptor;
    let names: Vec<&str> = specs.iter().map(|spec| spec.name).collect();
    for (key, value) in in_file_order(table_of("settings", top.get("settings")?, errors)?) {
        let Some(spec) = specs.iter().find(|spec| spec.name == key.text) else {
            let message = format!("`{lock}` has no setting {}", words::quote(key.text));
            let label = match synonyms::meant(key.text, &names) {
                Some(near) => format!("did you mean `{near}`?"),
                None => "this applies to every listed lock".to_owned(),
            };
            let help = format!(
                "give each lock that has it a `[variant.NAME]` with its own `settings`; those of `{lock}` are: {}",
                words::list(&names)
            );
            errors.add("unknown-setting", key.span, message, label, help);
            continue;
        };
        if let Some(value) = setting_value(spec, value, errors) {
            variant.settings.set(key.text, value);
        }
    }
    (errors.len() == before).then_some(variant)
}

/// Reads a built-in list of variants by its name, or a table of designs. Panics if a built-in list is invalid.
fn lock_list<'a>(
    top: &Section<'_>,
    value: &'a Value<'a>,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> Option<Vec<Variant>> {
    if let Some(designs) = value.get_ref().as_table() {
        let design = |(name, value): (Word<'_>, &'a Value<'a>)| {
            let section = Section::of(&keys::DESIGN, value, errors)?;
            variant(&name, &section, (top, &Inherited::Absent), vocabulary, errors)
        };
        return Some(in_file_order(designs).into_iter().filter_map(design).collect());
    }
    let intro = "name a file that ends in `.toml`, or one of the lists";
    let word = read::word("lock-list", value, errors)?;
    let list = word.find(&vocabulary.lock_lists, |list| list.name, "unknown-lock-list", intro, errors)?;
    let path = format!("{}.toml", list.name);
    let mut own = Diagnostics::none(&path, list.text);
    let document = toml_text::document(&path, list.text, &toml_text::SCENARIO)
        .unwrap_or_else(|errors| panic!("{}", errors.render(false)));
    let top = Section::open(&keys::TOP, document.get_ref(), 0..0, &mut own);
    let variants = variants(&top, vocabulary, &mut own);
    assert!(own.is_empty(), "{}", own.render(false));
    Some(variants.valid)
}

/// Finds a lock or a preset by any name that `compare` takes, and reports an unknown one.
fn lock(word: &Word<'_>, vocabulary: &Vocabulary, errors: &mut Diagnostics) -> Option<Variant> {
    if let Some(variant) = vocabulary.variant_called(word.text) {
        return Some(variant);
    }
    if let Some(help) = nearest_model(&model_name(word.text)) {
        let message = format!("{} has no model of its own", words::quote(word.text));
        errors.add("unknown-lock", word.span.clone(), message, "no lock has this name", help);
        return None;
    }
    let valid: Vec<&str> = vocabulary.systems.iter().map(|system| system.name).collect();
    errors.add_unknown("unknown-lock", word.span.clone(), word.text, &valid, "the locks are");
    None
}

fn variant(
    name: &Word<'_>,
    section: &Section<'_>,
    (top, inherited): (&Section<'_>, &Inherited),
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> Option<Variant> {
    if !words::is_name(name.text) {
        let message = format!("{} is not a valid variant name", words::quote(name.text));
        errors.add("bad-name", name.span.clone(), message, "not a name", words::NAME_HELP);
    }
    let before = errors.len();
    let namesake = |errors: &mut Diagnostics| {
        let lock =
            vocabulary.variant_called(name.text).or_else(|| section.require("lock", errors).and(None))?;
        Some(Variant { name: name.text.to_owned(), ..lock })
    };
    let mut variant = match (section.get("lock"), inherited, vocabulary.system(name.text)) {
        (Some(value), ..) => lock_or_preset(Some(name.text), value, vocabulary, errors)?,
        (None, Inherited::Invalid, _) => return None,
        (None, Inherited::Absent | Inherited::ListSettings, _) => namesake(errors)?,
        (None, Inherited::Settings, _) => with_shared_settings(namesake(errors)?, top, errors)?,
        (None, Inherited::Lock(top), Some(named))
            if named.name == name.text && named.name != top.descriptor.name =>
        {
            let message = format!("this variant could mean `{}` or `{}`", named.name, top.descriptor.name);
            let help = "give it a `lock` of its own, or another name";
            errors.add("missing-key", name.span.clone(), message, "the name of another lock", help);
            return None;
        }
        (None, Inherited::Lock(top), _) => Variant { name: name.text.to_owned(), ..(**top).clone() },
    };
    settings(&mut variant, section, errors);
    for word in section.words("defects", errors).unwrap_or_default() {
        let intro = format!("the defects of `{}` are", variant.descriptor.name);
        let defect =
            word.find(variant.descriptor.defects, |defect| defect.name, "unknown-defect", &intro, errors);
        variant.defects.extend(defect.map(|defect| defect.name.to_owned()));
    }
    let has_valid_settings = errors.len() == before;
    gates_and_commit(&mut variant, section, has_valid_settings, errors);
    (errors.len() == before).then_some(variant)
}

/// Reads the value of `lock`: a lock's name, or a preset with its options. If `name` is `None`, the
/// variant is named after the lock or preset.
fn lock_or_preset(
    name: Option<&str>,
    value: &Value<'_>,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> Option<Variant> {
    if value.get_ref().is_table() {
        return preset::preset(name, value, vocabulary, errors);
    }
    let lock = lock(&read::word("lock", value, errors)?, vocabulary, errors)?;
    Some(Variant { name: name.unwrap_or(&lock.name).to_owned(), ..lock })
}

fn settings(variant: &mut Variant, section: &Section<'_>, errors: &mut Diagnostics) {
    let Some(table) = section.get("settings").and_then(|value| table_of("settings", value, errors)) else {
        return;
    };
    let intro = format!("the settings of `{}` are", variant.descriptor.name);
    for (key, value) in in_file_order(table) {
        let spec = key.find(variant.descriptor.settings, |spec| spec.name, "unknown-setting", &intro, errors);
        if let Some(value) = spec.and_then(|spec| setting_value(spec, value, errors)) {
            variant.settings.set(key.text, value);
        }
    }
}

/// Reads a variant's keys `gate`, `provider` and `commit`. Gates are checked against the lock's settings only
/// if `has_valid_settings` is set.
fn gates_and_commit(
    variant: &mut Variant,
    section: &Section<'_>,
    has_valid_settings: bool,
    errors: &mut Diagnostics,
) {
    if let Some(word) = section.word("gate", errors) {
        variant.gate = gate(variant, &word, has_valid_settings, errors).unwrap_or_default();
    }
    if let Some(word) = section.word("provider", errors) {
        let gate = gate(variant, &word, has_valid_settings, errors);
        variant.provider = gate.filter(|gate| fits_provider(*gate, &word, errors));
    }
    if let Some(word) = section.word("commit", errors) {
        variant.commit =
            word.one_of(Commit::ALL, "unknown-commit", "the choices are", errors).unwrap_or_default();
    }
    if has_valid_settings && variant.gate == Gate::SameTransaction && !variant.can_share_transaction() {
        let message = format!("`{}` cannot write in the lock's own transaction here", variant.name);
        errors.add(
            "gate-needs-session",
            section.key_span("gate"),
            message,
            "not modelled",
            SAME_TRANSACTION_HELP,
        );
    }
}

fn fits_provider(gate: Gate, word: &Word<'_>, errors: &mut Diagnostics) -> bool {
    if !gate.fits_provider() {
        let message = format!("a provider cannot check `{}`", gate.word());
        let label = "it knows no versions of ours";
        let help = "write \"once-per-key\" where it takes a key for each job, or \"none\"";
        errors.add("no-provider-gate", word.span.clone(), message, label, help);
    }
    gate.fits_provider()
}

/// Reads a gate, and reports an error if it needs tokens that the lock does not issue. That check is skipped
/// unless the settings are valid (`has_valid_settings`).
fn gate(
    variant: &Variant,
    word: &Word<'_>,
    has_valid_settings: bool,
    errors: &mut Diagnostics,
) -> Option<Gate> {
    let gate = word.one_of(Gate::ALL, "unknown-gate", "the gates are", errors)?;
    if has_valid_settings && gate.needs_tokens() && !variant.has_tokens() {
        let lock = variant.descriptor.name;
        let message = format!("gate `{}` compares tokens, and `{lock}` hands out none", gate.word());
        let label = "there is nothing to compare";
        let help = "choose settings under which the lock hands out tokens, or gate `none`";
        errors.add("gate-needs-tokens", word.span.clone(), message, label, help);
        return None;
    }
    Some(gate)
}

/// Reads the lock of a job file, whose top level has the same keys as a scenario's `[variant.NAME]`.
pub fn of_job_file(top: &Section<'_>, vocabulary: &Vocabulary, errors: &mut Diagnostics) -> Option<Variant> {
    let before = errors.len();
    let mut variant = lock_or_preset(None, top.require("lock", errors)?, vocabulary, errors)?;
    settings(&mut variant, top, errors);
    let has_valid_settings = errors.len() == before;
    gates_and_commit(&mut variant, top, has_valid_settings, errors);
    if has_valid_settings
        && variant.is_semaphore()
        && (variant.gate != Gate::None || variant.provider.is_some())
    {
        let message = "only the number of holders of a semaphore is judged".to_owned();
        let help = "remove `gate` and `provider`, or name the mutex of the same store";
        errors.add("unknown-gate", top.key_span("lock"), message, "it protects no data", help);
    }
    (errors.len() == before).then_some(variant)
}

/// A value in `[variant.NAME]`; `None` if the file does not have it.
pub(crate) fn value<'a>(top: &Section<'a>, variant: &str, key: &str) -> Option<&'a Value<'a>> {
    top.get("variant")?.get_ref().get(variant)?.get_ref().get(key)
}
