//! Adds external locks to a scenario, so that they run under the same faults as its variants.

use crate::section::Section;
use crate::words;
use crate::{Diagnostics, Scenario, Variant, Vocabulary, keys, toml_text, variants};
use fencepost_model::lock_name;
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_model::{Gate, Settings};

/// A lock that the scenario file does not name, added to the scenario as an extra variant.
///
/// Unspecified settings, such as the lease, are copied from the variant named in `like`. Without `like`, they
/// are copied if all defect-free variants agree on them. Settings that the lock does not have are ignored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExternalLock {
    /// The name of the new variant; the second part of its case ids.
    pub name: String,
    /// The name under which the lock is registered.
    pub lock: String,
    /// The scenario variant to imitate: the external lock gets the same check at the resource, and may
    /// violate the same properties.
    pub like: Option<String>,
    /// Settings as pairs of name and value, such as `ttl` and `2s`. Values have no quotes.
    pub settings: Vec<(String, String)>,
    /// The name of a gate; `None` to take the gate from the file.
    pub gate: Option<String>,
    /// Properties that the lock may violate, in addition to those allowed for the variant in `like`.
    pub may_break: Vec<String>,
    /// Properties that the lock must violate in at least one run.
    pub broken: Vec<String>,
    /// Whether the lock may violate every property that some defect-free variant of the scenario may violate.
    /// Meant for comparisons, not tests.
    pub lenient: bool,
}

impl Scenario {
    /// The variants defined in the scenario file, without external locks added later.
    pub fn own_variants(&self) -> &[Variant] {
        // A caller may have removed some.
        self.variants.get(..self.own_variant_count).unwrap_or(&self.variants)
    }

    /// Adds a user's lock as a variant that the file does not name. The runs of all other variants stay the
    /// same.
    ///
    /// Fails if the external lock is invalid. The errors point into a short text that describes it,
    /// not into the file.
    pub fn with_external_lock(
        self,
        external: &ExternalLock,
        vocabulary: &Vocabulary,
    ) -> Result<Scenario, Diagnostics> {
        self.with_external_variant(external, None, vocabulary)
    }

    /// Like [`with_external_lock`](Scenario::with_external_lock). A `preset` takes the place of the lock, and copies no settings.
    #[doc(hidden)]
    pub fn with_external_variant(
        mut self,
        external: &ExternalLock,
        preset: Option<Variant>,
        vocabulary: &Vocabulary,
    ) -> Result<Scenario, Diagnostics> {
        let current = |like: &String| self.variant(like).map_or(lock_name::stored(like), |_| like).to_owned();
        let external = &ExternalLock { like: external.like.as_ref().map(current), ..external.clone() };
        let like = match &external.like {
            None => None,
            Some(name) => Some(self.own_variant(name).ok_or_else(|| self.no_such_variant(external, name))?),
        };
        let without_defects = || self.own_variants().iter().filter(|variant| !variant.is_planted()).collect();
        let peers: Vec<&Variant> = like.map_or_else(without_defects, |one| vec![one]);
        let mut variant = preset.map_or_else(|| read(external, vocabulary), Ok)?;
        if self.variant(&variant.name).is_some() {
            let message = format!("two variants are called {}", words::quote(&external.name));
            return Err(error(external, "two-variants", message, "call the guest something else"));
        }
        if variant.preset.is_none() {
            variant.settings = merged(&variant, &peers, external);
        }
        variant.own_workload = common_value(&peers, |variant| variant.own_workload.clone());
        variant.commit = common_value(&peers, |variant| variant.commit);
        variant.provider = common_value(&peers, |variant| variant.provider);
        if variant.provider.is_some_and(Gate::needs_tokens) && !variant.has_tokens() {
            variant.provider = Some(Gate::None);
        }
        if external.gate.is_none() {
            let gate = common_value(&peers, |variant| variant.gate);
            let fits = external.like.is_some() || !gate.needs_tokens() || variant.has_tokens();
            let fits = fits && (gate != Gate::SameTransaction || variant.can_share_transaction());
            variant.gate = if fits { gate } else { Gate::None };
        }
        if variant.gate == Gate::SameTransaction && !variant.can_share_transaction() {
            let message = format!("`{}` cannot write in the lock's own transaction here", external.lock);
            return Err(error(external, "gate-needs-session", message, crate::cure::SAME_TRANSACTION_HELP));
        }
        if variant.gate.needs_tokens() && !variant.has_tokens() {
            let (gate, lock) = (variant.gate.word(), &external.lock);
            let message = format!("gate `{gate}` compares tokens, and `{lock}` hands out none");
            let help = "choose settings under which the lock hands out tokens, or another gate";
            return Err(error(external, "gate-needs-tokens", message, help));
        }
        let may = self.may_break(external, &variant, vocabulary)?;
        let must = breakable_properties(external, &external.broken, &variant, vocabulary)?;
        self.expect.may_break.insert(variant.name.clone(), may);
        self.expect.broken.insert(variant.name.clone(), must);
        let floors = external.like.as_ref().and_then(|like| self.floors.by_variant.get(like)).cloned();
        self.floors.by_variant.extend(floors.map(|floors| (variant.name.clone(), floors)));
        let (name, index) = (variant.name.clone(), self.variants.len());
        self.variants.push(variant);
        if self.targets.is_some() {
            let text = self.text.clone();
            let file = toml_text::document(&self.path, &text, &toml_text::SCENARIO)?;
            self.scale_to_lease(index, file.get_ref(), vocabulary)?;
        }
        let model = external.like.as_ref().unwrap_or(&self.variants[0].name);
        let own_faults = self.draft.own_times.get_mut(&name).into_iter().flat_map(|(_, faults)| faults);
        for only in self.draft.faults.iter_mut().chain(own_faults).filter_map(|fault| fault.only.as_mut()) {
            only.extend(only.contains(model).then(|| name.clone()));
        }
        Ok(self)
    }

    fn own_variant(&self, name: &str) -> Option<&Variant> {
        self.own_variants().iter().find(|variant| variant.name == name)
    }

    fn no_such_variant(&self, external: &ExternalLock, name: &str) -> Diagnostics {
        let names: Vec<&str> = self.own_variants().iter().map(|variant| variant.name.as_str()).collect();
        let message = format!("`{}` has no variant {}", self.id, words::quote(name));
        error(external, "unknown-variant", message, &format!("its variants are: {}", words::list(&names)))
    }

    /// The properties that the external lock may violate; empty for a scenario with `within = "claims"`.
    fn may_break(
        &self,
        external: &ExternalLock,
        variant: &Variant,
        vocabulary: &Vocabulary,
    ) -> Result<Vec<&'static str>, Diagnostics> {
        let mut may = breakable_properties(external, &external.may_break, variant, vocabulary)?;
        let others = self.own_variants().iter().filter(|other| match &external.like {
            Some(like) => other.name == *like,
            None => external.lenient && !other.is_planted(),
        });
        for other in others {
            let excused = [&self.expect.broken, &self.expect.may_break].map(|map| map.get(&other.name));
            may.extend(excused.into_iter().flatten().flatten());
        }
        may.retain(|property| variant.offers(property) && *property != WELL_BEHAVED && !self.within_claims);
        may.sort_unstable();
        may.dedup();
        Ok(may)
    }
}

/// Formats the external lock as a `[variant.NAME]` table, so that the normal parser can validate it. Omits
/// `gate`, whose validity may depend on settings inherited from the scenario.
fn text(external: &ExternalLock) -> String {
    let quoted = |word: &str| toml::Value::String(word.to_owned()).to_string();
    let setting = |(name, value): &(String, String)| {
        let bare = value.parse::<bool>().is_ok() || value.parse::<u64>().is_ok();
        format!("{} = {}", quoted(name), if bare { value.clone() } else { quoted(value) })
    };
    let settings: Vec<String> = external.settings.iter().map(setting).collect();
    let (name, lock) = (quoted(&external.name), quoted(&external.lock));
    format!("[variant.{name}]\nlock = {lock}\nsettings = {{ {} }}\n", settings.join(", "))
}

/// The name that error messages show in place of a file path.
fn path(external: &ExternalLock) -> String {
    format!("the guest `{}`", external.name)
}

fn error(external: &ExternalLock, code: &'static str, message: String, help: &str) -> Diagnostics {
    Diagnostics::of_file(&path(external), code, message, help)
}

/// Parses the external lock as a variant, without inheriting any settings from the scenario.
fn read(external: &ExternalLock, vocabulary: &Vocabulary) -> Result<Variant, Diagnostics> {
    let (path, text) = (path(external), text(external));
    let document = toml_text::document(&path, &text, &toml_text::SCENARIO)?;
    let mut errors = Diagnostics::none(&path, &text);
    let top = Section::open(&keys::TOP, document.get_ref(), 0..0, &mut errors);
    let found = variants::variants(&top, vocabulary, &mut errors);
    let Some(mut variant) = found.valid.into_iter().next().filter(|_| errors.is_empty()) else {
        return Err(errors.sorted());
    };
    if let Some(word) = &external.gate {
        variant.gate = Gate::of(word).ok_or_else(|| {
            let valid: Vec<&str> = Gate::ALL.iter().map(|(_, name, _)| *name).collect();
            let help = format!("the gates are: {}", words::list(&valid));
            error(external, "unknown-gate", format!("unknown gate {}", words::quote(word)), &help)
        })?;
    }
    Ok(variant)
}

/// Merges the settings of an external lock. Its own take precedence, then values on which the scenario's
/// variants in `peers` agree, then defaults.
fn merged(variant: &Variant, peers: &[&Variant], external: &ExternalLock) -> Settings {
    let keeps_alive = |settings: &Settings| (variant.descriptor.features)(settings).keep_alive;
    let mut settings = variant.settings.clone();
    for spec in variant.descriptor.settings {
        if external.settings.iter().any(|(name, _)| name == spec.name) {
            continue;
        }
        let mut values = peers.iter().filter_map(|other| other.settings.get(spec.name));
        let Some(first) = values.next() else { continue };
        if !values.all(|value| value == first) || spec.kind.check(first).is_err() {
            continue;
        }
        let mut changed = settings.clone();
        changed.set(spec.name, first.clone());
        // A session keeps its keep-alives, even beside locks that are not renewed.
        if keeps_alive(&changed) || !keeps_alive(&settings) {
            settings = changed;
        }
    }
    settings
}

/// Returns the result of `of` if it is the same for all variants in `peers`, and the default otherwise.
fn common_value<T: Default + PartialEq>(peers: &[&Variant], of: fn(&Variant) -> T) -> T {
    let mut all = peers.iter().map(|variant| of(variant));
    let first = all.next().unwrap_or_default();
    if all.all(|one| one == first) { first } else { T::default() }
}

fn breakable_properties(
    external: &ExternalLock,
    names: &[String],
    variant: &Variant,
    vocabulary: &Vocabulary,
) -> Result<Vec<&'static str>, Diagnostics> {
    let find = |name: &String| {
        let property = vocabulary.properties.iter().copied().find(|property| property == name);
        match property {
            Some(property) if !variant.offers(property) => {
                let message = format!("`{}` does not offer `{property}`", external.name);
                Err(error(external, "not-offered", message, "what is not offered cannot break"))
            }
            Some(WELL_BEHAVED) => {
                let message = format!("`{}` has no defect, so it must be well-behaved", external.name);
                Err(error(external, "not-planted", message, "only a planted variant may misbehave"))
            }
            Some(property) => Ok(property),
            None => {
                let message = format!("unknown property {}", words::quote(name));
                let valid = words::list(&vocabulary.properties);
                Err(error(external, "unknown-property", message, &format!("the properties are: {valid}")))
            }
        }
    };
    names.iter().map(find).collect()
}
