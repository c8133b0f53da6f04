//! Reads `[expect]`: the verdicts that are expected over all runs of a scenario.

use crate::keys::fault_kinds;
use crate::read;
use crate::section::{Section, Word, in_file_order};
use crate::variants::Variants;
use crate::{Diagnostics, SOMETIMES_EVENTS, Variant, Vocabulary, words};
use fencepost_model::Span;
use fencepost_model::property_name::{ON_REQUEST, SEEN_BY_CALLERS, WELL_BEHAVED};
use std::collections::BTreeMap;

/// The expected verdicts of a scenario. A violation that neither `broken` nor `may_break` lists is
/// unexpected, even if `always` does not name the property.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Expectations {
    /// By variant: properties that must be violated in at least one run.
    pub broken: BTreeMap<String, Vec<&'static str>>,
    /// By variant: properties that may be violated.
    pub may_break: BTreeMap<String, Vec<&'static str>>,
    /// Properties that count as promises of each variant, even if its data sheet lacks them or it has a planted bug.
    pub promised: Vec<&'static str>,
    /// Events that each variant must show at least once, such as `lease-expiry`, `fired:kill`.
    pub sometimes: Vec<String>,
    /// The size down to which a margin may shrink since an earlier run; `None` if it may not shrink.
    pub accepted_margin: Option<Span>,
    /// The same for single designs.
    own_accepted_margins: BTreeMap<String, Span>,
    /// By variant: the properties that only a `may-break` for all variants allows.
    allowed_for_all: BTreeMap<String, Vec<&'static str>>,
    /// Whether a variant may pass without a finished job. `--ask` sets it.
    #[doc(hidden)]
    pub allows_no_job: bool,
    /// Whether the file has `known-bugs = true`.
    allows_known_bugs: bool,
    /// The line number of each entry in `[expect]`. The key is the variant's name (empty if the entry applies
    /// to all variants) and the name of the property or event.
    lines: BTreeMap<(String, String), usize>,
    /// The line of `[expect]`, or 1 if the file has none.
    line: usize,
}

impl Expectations {
    /// Whether the variant may violate the property, in some or all runs.
    pub fn may_violate(&self, variant: &str, property: &str) -> bool {
        let names = |map: &BTreeMap<String, Vec<&'static str>>| {
            map.get(variant).is_some_and(|properties| properties.contains(&property))
        };
        names(&self.broken) || names(&self.may_break)
    }

    /// The properties that the variant may violate only because all variants may.
    pub fn allowed_for_all(&self, variant: &str) -> &[&'static str] {
        self.allowed_for_all.get(variant).map_or(&[], Vec::as_slice)
    }

    pub fn accepted_margin_of(&self, variant: &str) -> Option<Span> {
        self.own_accepted_margins.get(variant).copied().or(self.accepted_margin)
    }

    pub(crate) fn add_for(
        &mut self,
        variant: &str,
        may_break: &[&'static str],
        accepted_margin: Option<Span>,
    ) {
        let new = Vec::from_iter(may_break.iter().filter(|property| !self.may_violate(variant, property)));
        self.may_break.entry(variant.to_owned()).or_default().extend(new);
        if let Some(for_all) = self.allowed_for_all.get_mut(variant) {
            for_all.retain(|property| !may_break.contains(property));
        }
        self.own_accepted_margins.extend(accepted_margin.map(|size| (variant.to_owned(), size)));
    }

    /// Whether the file expects a planted bug of this variant to break a promise, if it lists the property at all.
    pub fn excuses_planted(&self, variant: &Variant, property: &str) -> bool {
        variant.is_planted() && !self.promised.contains(&property)
    }

    /// Whether a broken promise of this variant counts like a violation outside its claims.
    pub fn allows_bug_of(&self, variant: &Variant) -> bool {
        self.allows_known_bugs && variant.has_known_bug()
    }

    /// The properties that the file has to name for this variant, and does not. Their violations are shown, but do
    /// not fail it.
    pub fn unasked_of(&self, variant: &Variant) -> Vec<&'static str> {
        let of_real_system = SEEN_BY_CALLERS.iter().copied().filter(|_| variant.kind.is_real());
        let on_request = ON_REQUEST.into_iter().chain(of_real_system.filter(|it| !ON_REQUEST.contains(it)));
        on_request.filter(|property| !self.names(property)).collect()
    }

    /// Whether any list in `[expect]` has this word.
    pub(crate) fn names(&self, word: &str) -> bool {
        self.lines.keys().any(|(_, named)| named == word)
    }

    /// Whether the list `always` names the property.
    #[doc(hidden)]
    pub fn is_always(&self, property: &str) -> bool {
        self.lines.contains_key(&(String::new(), property.to_owned()))
    }

    /// Whether the variant must violate the property in at least one run.
    pub fn must_violate(&self, variant: &str, property: &str) -> bool {
        self.broken.get(variant).is_some_and(|properties| properties.contains(&property))
    }

    /// The 1-based line to point at when a verdict is unexpected. It is the first that exists of: the
    /// variant's entry for the property, the property in the `always` list, the heading `[expect]`, and line
    /// 1.
    pub fn line_of(&self, variant: &str, property: &str) -> usize {
        let of = |variant: &str| self.lines.get(&(variant.to_owned(), property.to_owned())).copied();
        of(variant).or_else(|| of("")).unwrap_or(self.line.max(1))
    }

    /// The 1-based line at which `expect.sometimes` names this event.
    pub fn line_of_event(&self, event: &str) -> usize {
        self.line_of("", event)
    }
}

pub(crate) fn expect(
    section: Option<Section<'_>>,
    vocabulary: &Vocabulary,
    variants: &Variants,
    kinds: &[&str],
    within_claims: bool,
    errors: &mut Diagnostics,
) -> Expectations {
    let Some(section) = section else {
        return Expectations { line: 1, ..Expectations::default() };
    };
    let line = words::line_at(&errors.text, section.span.start);
    let accepted_margin = section.span("accept-margin", errors);
    let allows_known_bugs = section.flag("known-bugs", errors).unwrap_or(false);
    let expect = Expectations { line, accepted_margin, allows_known_bugs, ..Expectations::default() };
    let mut reader = Reader { vocabulary, variants, kinds, within_claims, expect, errors };
    // Every property must hold unless `broken` or `may-break` lists it. So `always` needs only its lines.
    for word in section.words("always", reader.errors).unwrap_or_default() {
        reader.property("", &word);
    }
    for word in section.words("promised", reader.errors).unwrap_or_default() {
        let property = reader.property("", &word);
        reader.expect.promised.extend(property);
    }
    reader.expect.sometimes = reader.sometimes(&section);
    reader.expect.broken = reader.by_variant(&section, "broken");
    reader.expect.may_break = reader.by_variant(&section, "may-break");
    if section.get("may-break").is_some_and(|value| value.get_ref().is_array()) {
        reader.expect.allowed_for_all = reader.expect.may_break.clone();
    }
    reader.expect
}

struct Reader<'a> {
    vocabulary: &'a Vocabulary,
    variants: &'a Variants,
    kinds: &'a [&'a str],
    within_claims: bool,
    expect: Expectations,
    errors: &'a mut Diagnostics,
}

impl<'a> Reader<'a> {
    /// Reads the name of a property and records its line.
    fn property(&mut self, variant: &str, word: &Word<'_>) -> Option<&'static str> {
        let known =
            word.among(&self.vocabulary.properties, "unknown-property", "the properties are", self.errors)?;
        self.record_line(variant, word);
        Some(known)
    }

    fn record_line(&mut self, variant: &str, word: &Word<'_>) {
        let line = words::line_at(&self.errors.text, word.span.start);
        self.expect.lines.insert((variant.to_owned(), word.text.to_owned()), line);
    }

    fn sometimes(&mut self, section: &Section<'_>) -> Vec<String> {
        let events = section.words("sometimes", self.errors).unwrap_or_default();
        for word in &events {
            self.record_line("", word);
            match word.text.strip_prefix("fired:") {
                Some(kind) => self.fired(kind, word),
                None if SOMETIMES_EVENTS.iter().any(|(event, _)| *event == word.text) => {}
                None => {
                    let mut valid: Vec<&str> = SOMETIMES_EVENTS.iter().map(|(event, _)| *event).collect();
                    valid.push("fired:<fault>");
                    let span = word.span.clone();
                    self.errors.add_unknown(
                        "unknown-condition",
                        span,
                        word.text,
                        &valid,
                        "the conditions are",
                    );
                }
            }
        }
        events.iter().map(|word| word.text.to_owned()).collect()
    }

    /// Reports `fired:<fault>` if the file has no such fault, because it can never fire.
    fn fired(&mut self, kind: &str, word: &Word<'_>) {
        if !fault_kinds().contains(&kind) {
            let span = word.span.clone();
            self.errors.add_unknown("unknown-fault", span, kind, &fault_kinds(), "the faults are");
        } else if !self.kinds.contains(&kind) {
            let message = format!("`{}` can never be seen", word.text);
            let help = format!("add a `[[fault]]` with `{kind}`, or take the word away");
            self.errors.add("never-fires", word.span.clone(), message, "no fault of this kind", help);
        }
    }

    fn by_variant(&mut self, section: &Section<'_>, key: &str) -> BTreeMap<String, Vec<&'static str>> {
        let Some(value) = section.get(key) else { return BTreeMap::new() };
        let Some(table) = value.get_ref().as_table() else {
            let words = read::words(key, value, self.errors).unwrap_or_default();
            return self.for_all_variants(&words);
        };
        let mut map = BTreeMap::new();
        for (name, value) in in_file_order(table) {
            let words = read::words(key, value, self.errors).unwrap_or_default();
            let Some(variant) = self.variant(&name) else {
                words.iter().for_each(|word| _ = self.property(name.text, word));
                continue;
            };
            let known: Vec<_> = words.iter().filter_map(|word| self.breakable(variant, word)).collect();
            map.insert(variant.name.clone(), known);
        }
        map
    }

    /// Gives each variant those of the properties that it offers.
    fn for_all_variants(&mut self, words: &[Word<'_>]) -> BTreeMap<String, Vec<&'static str>> {
        let mut map = BTreeMap::new();
        for variant in &self.variants.valid {
            let is_meant = |word: &&Word<'_>| {
                variant.offers(word.text) || self.variants.valid.iter().all(|it| !it.offers(word.text))
            };
            let meant = Vec::from_iter(words.iter().filter(is_meant));
            let known = meant.into_iter().filter_map(|word| self.breakable(variant, word)).collect();
            map.insert(variant.name.clone(), known);
        }
        map
    }

    /// Finds a variant by name. Reports an unknown name, unless it belongs to a variant that has errors
    /// itself.
    fn variant(&mut self, name: &Word<'_>) -> Option<&'a Variant> {
        let Variants { valid, invalid, .. } = self.variants;
        if invalid.iter().any(|invalid| invalid == name.text) {
            return valid.iter().find(|variant| variant.name == name.text);
        }
        name.find(valid, |variant| &variant.name, "unknown-variant", "the variants are", self.errors)
    }

    /// Reads a property that a variant is expected to violate, and reports contradictions.
    fn breakable(&mut self, variant: &Variant, word: &Word<'_>) -> Option<&'static str> {
        let twice = self.expect.lines.contains_key(&(variant.name.clone(), word.text.to_owned()));
        let property = self.property(&variant.name, word)?;
        let (code, message, label, help) = if twice {
            let message =
                format!("`{property}` stands under both `broken` and `may-break` for `{}`", variant.name);
            ("twice", message, "the second time", "keep one of them")
        } else if !variant.offers(property) {
            let message = format!("`{}` does not offer `{property}`", variant.name);
            ("not-offered", message, "it hands out no tokens", "remove it: what is not offered cannot break")
        } else if self.within_claims && !variant.is_planted() {
            let message =
                format!("`{}` may break nothing while every fault stays inside its claims", variant.name);
            let label = "a violation here would be a mistake of the lock";
            ("within-claims", message, label, "remove it, or `within`")
        } else if property == WELL_BEHAVED && !variant.is_planted() {
            let message = format!("`{}` has no defect, so it must be well-behaved", variant.name);
            ("not-planted", message, "only a planted variant may misbehave", "remove it")
        } else {
            return Some(property);
        };
        self.errors.add(code, word.span.clone(), message, label, help);
        None
    }
}
