//! Turns times such as `"1.5 leases"` into those of each variant.

use crate::section::{Section, Value};
use crate::{Diagnostics, Scenario, Vocabulary, faults, keys, read, times, workload};
use fencepost_model::Span;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The keys below which a time can be written in leases, at the top of a file and in a variant.
pub(crate) const TIMED_KEYS: [&str; 3] = ["length", "fault", "workload"];
/// The length of `1 lease` for a lock that has none.
const WITHOUT_LEASE: Span = Span::from_secs(10);

/// The time that a text such as `-1.5 leases` stands for, as text; `None` for any other text.
pub(crate) fn in_seconds(text: &str, lease: Option<Span>) -> Option<String> {
    let text = text.trim().to_lowercase();
    let number = text.strip_suffix("leases").or_else(|| text.strip_suffix("lease"))?;
    let ten_thousandths = read::millionths(&format!("{number}%"))?;
    let nanos = i128::from(ten_thousandths) * i128::from(lease.unwrap_or(WITHOUT_LEASE).0) / 10_000;
    Some(times::signed(nanos.try_into().ok()?))
}

/// A file's table with each time in leases replaced by its value for this lease. All values keep their positions.
pub(crate) fn resolved<'a>(table: &DeTable<'a>, lease: Option<Span>) -> DeTable<'a> {
    let entry = |(key, value): (&Spanned<_>, &Value<'a>)| (key.clone(), resolved_below(key, value, lease));
    table.iter().map(entry).collect()
}

fn resolved_below<'a>(
    key: &Spanned<std::borrow::Cow<'a, str>>,
    value: &Value<'a>,
    lease: Option<Span>,
) -> Value<'a> {
    match (key.get_ref().as_ref(), value.get_ref()) {
        (key, _) if TIMED_KEYS.contains(&key) => with_times(value, lease),
        ("variant", DeValue::Table(variants)) => {
            let variant = |(name, table): (&Spanned<_>, &Value<'a>)| {
                let timed = table.get_ref().as_table().map(|it| DeValue::Table(resolved(it, lease)));
                (name.clone(), timed.map_or_else(|| table.clone(), |it| Spanned::new(table.span(), it)))
            };
            Spanned::new(value.span(), DeValue::Table(variants.iter().map(variant).collect()))
        }
        _ => value.clone(),
    }
}

fn with_times<'a>(value: &Value<'a>, lease: Option<Span>) -> Value<'a> {
    let timed = match value.get_ref() {
        DeValue::String(text) => {
            DeValue::String(in_seconds(text, lease).map_or_else(|| text.clone(), Into::into))
        }
        DeValue::Array(all) => DeValue::Array(all.iter().map(|it| with_times(it, lease)).collect()),
        DeValue::Table(all) => {
            DeValue::Table(all.iter().map(|(key, it)| (key.clone(), with_times(it, lease))).collect())
        }
        other => other.clone(),
    };
    Spanned::new(value.span(), timed)
}

/// Whether any value of the table is a time in leases.
pub(crate) fn are_used(table: &DeTable<'_>) -> bool {
    fn has_leases(value: &Value<'_>) -> bool {
        match value.get_ref() {
            DeValue::String(text) => in_seconds(text, None).is_some(),
            DeValue::Array(all) => all.iter().any(has_leases),
            DeValue::Table(all) => are_used(all),
            _ => false,
        }
    }
    table.values().any(has_leases)
}

/// The keys of a file that set the times of this variant.
fn timed_keys_of<'a>(file: &DeTable<'a>, variant: &str) -> DeTable<'a> {
    let timed = TIMED_KEYS.iter().filter_map(|key| file.get_key_value(*key));
    let mut table: DeTable<'a> = timed.map(|(key, value)| (key.clone(), value.clone())).collect();
    if let Some((key, variants)) = file.get_key_value("variant")
        && let Some((name, own)) = variants.get_ref().as_table().and_then(|all| all.get_key_value(variant))
    {
        let only = DeValue::Table(DeTable::from_iter([(name.clone(), own.clone())]));
        table.insert(key.clone(), Spanned::new(variants.span(), only));
    }
    table
}

impl Scenario {
    /// Gives the variant at this position the length, the faults and the workload that `file` means for its lease.
    /// Does nothing if the file has no time in leases.
    pub(crate) fn scale_to_lease(
        &mut self,
        index: usize,
        file: &DeTable<'_>,
        vocabulary: &Vocabulary,
    ) -> Result<(), Diagnostics> {
        let Some(targets) = &self.targets else { return Ok(()) };
        let mut diagnostics = Diagnostics::none(&self.path, &self.text);
        let errors = &mut diagnostics;
        let variant = &mut self.variants[index];
        let table = resolved(&timed_keys_of(file, &variant.name), variant.lease());
        let top = Section { kind: &keys::TOP, table: &table, span: 0..0 };
        let length = top.span("length", errors).unwrap_or(self.draft.length);
        let work = workload::workload(top.section("workload", errors), vocabulary, errors);
        let faults = faults::faults(&top, length, targets, work.datagrams, errors);

        variant.own_workload = Some(work.clone());
        let alone = std::slice::from_mut(variant);
        workload::of_variants(&top, alone, &work, vocabulary, errors);
        let mut own = faults::of_variants(&top, alone, (length, &faults), targets, work.datagrams, errors);
        let times = own.pop_first().map_or((length, faults), |(_, times)| times);
        self.draft.own_times.insert(alone[0].name.clone(), times);
        if diagnostics.is_empty() { Ok(()) } else { Err(diagnostics.sorted()) }
    }
}
