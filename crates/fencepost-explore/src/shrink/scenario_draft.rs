//! An editable scenario that reproduces one run. Shrinking removes parts of it and writes it as a file.

use super::regression::Regression;
use crate::tolerance::DRAWN_AS;
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_model::{CaseId, Commit, Distribution, Gate, Plan, PlannedFault, SettingValue, Settings, Span};
use fencepost_scenario::{Scenario, Variant, parse, write_fault};
use fencepost_sweep::Catalogue;
use fencepost_sweep::selection::origin::origin_of;
use std::collections::BTreeMap;
use std::fmt::Write;
use toml::{Table, Value};

/// The TOML tables that are copied from the scenario, in the order in which they are written.
const TABLES: [&str; 5] = ["network", "disk", "clock", "workload", "budget"];

/// The editable parts of a scenario file that reproduces a single run.
#[derive(Clone, Debug)]
pub struct ScenarioDraft {
    /// The format of the file, which decides that of its plan.
    pub(super) format: u32,
    pub(super) title: String,
    pub(super) about: String,
    /// The id of the original run, whose random values this scenario reuses.
    pub(super) drawn_as: String,
    pub(super) length: Span,
    pub(super) progress_bound: Span,
    pub(super) clients: Vec<String>,
    pub(super) owners: usize,
    /// The scenario's tables for network, disks, clocks, workload and budget.
    pub(super) tables: BTreeMap<&'static str, Table>,
    pub(super) variant: String,
    /// The variant of another file that is named instead of a copy; `None` to write the copy.
    pub(super) follows: Option<String>,
    pub(super) lock: String,
    /// The settings that differ from the lock's defaults.
    pub(super) settings: Vec<(String, SettingValue)>,
    pub(super) defects: Vec<String>,
    pub(super) gate: Gate,
    /// The gate of a variant that names none.
    pub(super) default_gate: Gate,
    pub(super) commit: Commit,
    pub(super) provider: Option<Gate>,
    pub(super) faults: Vec<PlannedFault>,
    pub(super) promised: Vec<String>,
}

impl ScenarioDraft {
    /// Returns the text of a scenario file that reproduces `plan` and expects the properties in `broken` to
    /// be violated. `None` if the scenario format cannot express the plan.
    pub fn written(
        catalogue: &Catalogue,
        scenario: &Scenario,
        plan: &Plan,
        broken: &[&str],
    ) -> Option<String> {
        let text = ScenarioDraft::of(plan, scenario).text(broken);
        parse(&plan.case.scenario, "draft.toml", &text, &catalogue.vocabulary()).ok().map(|_| text)
    }

    /// Like [`written`](ScenarioDraft::written), for a regression test. It tolerates what the scenario lists under
    /// `may-break`.
    #[doc(hidden)]
    pub fn unshrunk_regression(catalogue: &Catalogue, scenario: &Scenario, plan: &Plan) -> Option<String> {
        let variant = scenario.variant(&plan.case.variant)?;
        let mut tolerated = scenario.expect.may_break.get(&variant.name).cloned().unwrap_or_default();
        tolerated.retain(|property| variant.offers(property) && *property != WELL_BEHAVED);
        let mut required = scenario.expect.unasked_of(variant);
        required.retain(|property| {
            variant.kind.is_real() && variant.offers(property) && !tolerated.contains(property)
        });
        let (draft, regression) = (ScenarioDraft::of(plan, scenario), Regression { required, tolerated });
        let text = draft.regression_text(&regression);
        parse(&plan.case.scenario, "draft.toml", &text, &catalogue.vocabulary()).ok()?;
        let follows = origin_of(catalogue, scenario, &variant.name);
        Some(ScenarioDraft { follows, ..draft }.regression_text(&regression))
    }

    /// The `[variant.NAME]` table that configures this variant in a file of its own, without a workload.
    pub fn table_of(scenario: &Scenario, variant: &str) -> String {
        ScenarioDraft::of(&scenario.plan(variant, 0), scenario).variant_table()
    }

    /// Builds a draft from a plan that was generated from this scenario.
    pub(super) fn of(plan: &Plan, scenario: &Scenario) -> ScenarioDraft {
        let mut file: Table = scenario.text().parse().expect("the scenario was parsed from this text");
        merge_workload(&mut file, &plan.case.variant);
        let drawn = scenario.plan(&plan.case.variant, plan.case.seed);
        note_edited_ranges(&mut file, plan, &drawn);
        if plan.key == scenario.drawn_as(DRAWN_AS).plan(&plan.case.variant, plan.case.seed).key {
            file.insert("drawn-as".to_owned(), format!("{DRAWN_AS}@0").into());
        }
        let table = |name: &'static str| Some((name, file.get(name)?.as_table()?.clone()));
        let variant = scenario.variant(&plan.case.variant).expect("the plan was drawn from this scenario");
        let defaults = Settings::defaults(variant.descriptor.settings);
        let settings = plan.variant.settings.iter().filter(|(name, value)| defaults.get(name) != Some(value));
        ScenarioDraft {
            format: Scenario::format_to_repeat(plan),
            title: scenario.title.clone(),
            about: scenario.about.clone(),
            drawn_as: drawn_as(&plan.case, &file),
            length: plan.length,
            progress_bound: plan.progress_bound,
            clients: plan.clients.iter().map(|client| client.name.clone()).collect(),
            owners: plan.clients.first().map_or(1, |client| client.owners.len()),
            tables: TABLES.into_iter().filter_map(table).collect(),
            variant: plan.case.variant.clone(),
            follows: None,
            lock: plan.variant.lock.clone(),
            settings: settings.map(|(name, value)| (name.to_owned(), value.clone())).collect(),
            defects: plan.variant.defects.clone(),
            gate: plan.variant.gate,
            default_gate: Variant::with_defaults(&variant.name, &variant.descriptor).gate,
            commit: plan.workload.commit,
            provider: plan.workload.provider,
            faults: plan.faults.iter().filter(|fault| !fault.what.lacks_target()).cloned().collect(),
            promised: plan.promised.clone(),
        }
    }

    pub(super) fn get(&self, table: &str, key: &str) -> Option<&Value> {
        self.tables.get(table)?.get(key)
    }

    /// Returns the draft with a key set to `value`, or removed if that is `None`.
    pub(super) fn with(&self, table: &'static str, key: &str, value: Option<Value>) -> ScenarioDraft {
        let mut draft = self.clone();
        let entries = draft.tables.entry(table).or_default();
        match value {
            Some(value) => drop(entries.insert(key.to_owned(), value)),
            None => drop(entries.remove(key)),
        }
        draft
    }

    /// The keys of a table whose values differ in `other`, with those values.
    pub(super) fn changes_to(&self, other: &ScenarioDraft, table: &str) -> Vec<(String, Option<Value>)> {
        let keys =
            [self, other].into_iter().filter_map(|draft| draft.tables.get(table)).flat_map(Table::keys);
        let changed = keys.filter(|key| self.get(table, key) != other.get(table, key));
        changed.map(|key| (key.clone(), other.get(table, key).cloned())).collect()
    }

    /// The text of a scenario file that fails until the cause of its violation is fixed.
    pub(super) fn regression_text(&self, regression: &Regression) -> String {
        let mut text = self.text(&[]);
        if !regression.required.is_empty() {
            text.extend(self.promised.is_empty().then_some("\n[expect]\n"));
            let _ = writeln!(text, "always = {}", Value::from(regression.required.clone()));
        }
        if !regression.tolerated.is_empty() {
            text += "\n# These may still break after the fix, unless the lock guarantees them.\n";
            let tolerated = Value::from(regression.tolerated.clone());
            let _ = writeln!(text, "[expect.may-break]\n{} = {tolerated}", self.variant_key());
        }
        text
    }

    /// The variant's name as a TOML key. A name with a dot needs quotes.
    fn variant_key(&self) -> String {
        if self.variant.contains('.') { format!("\"{}\"", self.variant) } else { self.variant.clone() }
    }

    /// The text of a scenario file that expects the variant to break these properties.
    pub(super) fn text(&self, broken: &[&str]) -> String {
        let mut text = String::new();
        let quoted = |text: &str| Value::String(text.to_owned()).to_string();
        let _ = writeln!(text, "format = {}", self.format);
        let _ = writeln!(text, "title = {}", quoted(&self.title));
        if !self.about.is_empty() {
            let _ = writeln!(text, "about = {}", quoted(&self.about));
        }
        text.extend(self.follows.iter().map(|origin| format!("follows = {}\n", quoted(origin))));
        let _ = writeln!(text, "seeds = 1\ndrawn-as = {}", quoted(&self.drawn_as));
        let _ = writeln!(text, "length = \"{}\"", self.length);
        if self.progress_bound != Span::from_secs(60) {
            let _ = writeln!(text, "progress-bound = \"{}\"", self.progress_bound);
        }
        text += &self.clients_table();
        for name in TABLES {
            let Some(table) = self.tables.get(name).filter(|table| !table.is_empty()) else { continue };
            let _ = writeln!(text, "\n[{name}]");
            for (key, value) in table {
                let _ = writeln!(text, "{key} = {value}");
            }
        }
        text.extend(self.follows.is_none().then(|| self.variant_table()));
        for fault in &self.faults {
            let _ = write!(text, "\n[[fault]]\n{}", write_fault(fault));
        }
        if !self.promised.is_empty() {
            let _ = writeln!(text, "\n[expect]\npromised = {}", Value::from(self.promised.clone()));
        }
        if !broken.is_empty() {
            let _ = writeln!(
                text,
                "\n[expect.broken]\n{} = {}",
                self.variant_key(),
                Value::from(broken.to_vec())
            );
        }
        text
    }

    fn clients_table(&self) -> String {
        let in_order =
            self.clients.iter().enumerate().all(|(index, name)| *name == format!("c{}", index + 1));
        let who = if in_order {
            format!("count = {}", self.clients.len())
        } else {
            format!("names = {}", Value::from(self.clients.clone()))
        };
        let owners =
            if self.owners == 1 { String::new() } else { format!("owners-per-client = {}\n", self.owners) };
        format!("\n[clients]\n{who}\n{owners}")
    }

    /// The TOML table for the variant under test.
    fn variant_table(&self) -> String {
        let mut text = format!("\n[variant.{}]\nlock = \"{}\"\n", self.variant_key(), self.lock);
        if !self.settings.is_empty() {
            let plain = |(name, value): &(String, SettingValue)| format!("{name} = {}", value.to_toml());
            let settings: Vec<String> = self.settings.iter().map(plain).collect();
            let _ = writeln!(text, "settings = {{ {} }}", settings.join(", "));
        }
        if !self.defects.is_empty() {
            let _ = writeln!(text, "defects = {}", Value::from(self.defects.clone()));
        }
        if self.gate != self.default_gate {
            let _ = writeln!(text, "gate = \"{}\"", self.gate.word());
        }
        if self.commit != Commit::AtOnce {
            let _ = writeln!(text, "commit = \"{}\"", self.commit.word());
        }
        if let Some(gate) = self.provider {
            let _ = writeln!(text, "provider = \"{}\"", gate.word());
        }
        text
    }
}

/// Writes the values into a file's tables in which a plan of a search differs from the plan that the file draws.
fn note_edited_ranges(file: &mut Table, plan: &Plan, drawn: &Plan) {
    let range = |times: &Distribution| {
        let [min, max] = [times.min(), times.max()].map(|time| Value::from(time.to_string()));
        if min == max {
            min
        } else {
            Value::Table(Table::from_iter([("min".to_owned(), min), ("max".to_owned(), max)]))
        }
    };
    let (latency, work) = (&plan.network.latency, &plan.workload);
    let (usual, share) = (&drawn.workload, |millionths: u32| Value::from(format!("{millionths}ppm")));
    let links = Value::try_from(&plan.network.links).expect("a link has only names and a time");
    let disks = Value::try_from(&plan.disk.machines).expect("a disk has only a name and times");
    let locks = if work.takes > 1 { "takes" } else { "locks" };
    for (table, key, value) in [
        ("network", "latency", (*latency != drawn.network.latency).then(|| range(latency))),
        ("network", "links", (plan.network.links != drawn.network.links).then_some(links)),
        ("disk", "sync", (plan.disk.sync != drawn.disk.sync).then(|| range(&plan.disk.sync))),
        ("disk", "machines", (plan.disk.machines != drawn.disk.machines).then_some(disks)),
        ("workload", "use", (work.name != usual.name).then(|| work.name.clone().into())),
        ("workload", "ordered", (work.ordered != usual.ordered).then(|| work.ordered.into())),
        ("workload", "readers", (work.readers != usual.readers).then(|| share(work.readers))),
        ("workload", "ask-status", (work.ask_status != usual.ask_status).then(|| share(work.ask_status))),
        ("workload", "last-arrives", work.last_arrives.map(|it| it.to_string().into())),
        ("workload", "first-work-ends", work.first_work_ends.map(|it| it.to_string().into())),
        ("workload", "skip-idle", (work.skips_idle != usual.skips_idle).then(|| work.skips_idle.into())),
        ("workload", "transport", (work.datagrams && !usual.datagrams).then(|| "datagram".into())),
        (
            "workload",
            "obeys-deadline",
            (work.obeys_deadline != usual.obeys_deadline).then(|| work.obeys_deadline.into()),
        ),
        (
            "workload",
            "extend-every",
            work.extend_every.filter(|it| Some(*it) != usual.extend_every).map(|it| it.to_string().into()),
        ),
        ("workload", locks, (work.locks != drawn.workload.locks).then(|| work.locks.clone().into())),
        (
            "workload",
            "patience",
            (work.patience != drawn.workload.patience).then(|| work.patience.to_string().into()),
        ),
        ("budget", "steps", (plan.budget != drawn.budget).then(|| Value::from(plan.budget.steps as i64))),
        ("workload", "think", (work.think != drawn.workload.think).then(|| range(&work.think))),
        ("workload", "hold", (work.hold != drawn.workload.hold).then(|| range(&work.hold))),
        (
            "workload",
            "per-owner",
            work.per_owner.filter(|_| work.per_owner != drawn.workload.per_owner).map(Value::from),
        ),
    ] {
        if let Some(value) = value
            && let Value::Table(table) = file.entry(table).or_insert_with(|| Table::new().into())
        {
            table.insert(key.to_owned(), value);
        }
    }
}

/// Merges a variant's own workload settings into the scenario file's `[workload]` table. Returns `None` if
/// the variant has no such settings.
fn merge_workload(file: &mut Table, variant: &str) -> Option<()> {
    const LOCK_KEYS: [&str; 3] = ["lock", "locks", "takes"];
    let variants = file.get("variant")?;
    let variant = variants.get(variant).or_else(|| {
        variants.get(variant.split_once(fencepost_sweep::selection::external_locks::STAND_IN_SEPARATOR)?.1)
    })?;
    let own = variant.get("workload")?.as_table()?.clone();
    let shared = file.entry("workload").or_insert(Value::Table(Table::new())).as_table_mut()?;
    if LOCK_KEYS.iter().any(|key| own.contains_key(*key)) {
        shared.retain(|key, _| !LOCK_KEYS.contains(&key));
    }
    shared.extend(own);
    Some(())
}

/// The `drawn-as` value (`scenario@seed`) that gives the shrunk scenario the same random values as the
/// original run. Takes into account that the original scenario may itself have a `drawn-as`.
fn drawn_as(case: &CaseId, file: &Table) -> String {
    let other = file.get("drawn-as").and_then(Value::as_str).and_then(|other| other.rsplit_once('@'));
    match other.and_then(|(scenario, seed)| Some((scenario, seed.parse::<u64>().ok()?))) {
        Some((scenario, seed)) => format!("{scenario}@{}", seed.wrapping_add(case.seed)),
        None => format!("{}@{}", case.scenario, case.seed),
    }
}
