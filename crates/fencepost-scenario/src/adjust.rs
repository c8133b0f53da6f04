//! Gives any lock a lease, a renewal, a number of servers or tokens, whatever its settings are called.
//!
//! Each setting is tried until the data sheet shows the wanted value. A preset is changed only through the options
//! of its library, so that other settings follow as they do there.

use crate::preset::converted;
use crate::servers::Servers;
use crate::{Variant, Vocabulary};
use fencepost_model::{SettingSpec, SettingValue, Settings, Span};

/// A fact about a lock that a user can ask for.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Adjustment {
    Lease(Span),
    /// Zero stands for no renewal.
    Renewal(Span),
    Servers(u64),
    Tokens,
}

impl Adjustment {
    fn is_true_of(self, variant: &Variant) -> bool {
        match self {
            Adjustment::Lease(lease) => variant.lease() == Some(lease),
            Adjustment::Renewal(Span::ZERO) => variant.renewal().is_none(),
            Adjustment::Renewal(interval) => {
                [variant.configured_renewal(), variant.time("renew")].contains(&Some(interval))
                    && variant.renewal().is_some()
            }
            Adjustment::Servers(count) => variant.server_count() == count,
            Adjustment::Tokens => variant.has_tokens(),
        }
    }

    /// The values to try in each setting. A library may only have a switch for renewal, count only the replicas, or have one standby.
    fn values(self) -> Vec<SettingValue> {
        match self {
            Adjustment::Lease(lease) => vec![lease.into()],
            Adjustment::Renewal(interval) => vec![interval.into(), (interval > Span::ZERO).into()],
            Adjustment::Servers(count) => vec![count.into(), count.saturating_sub(1).into(), "async".into()],
            Adjustment::Tokens => vec![true.into()],
        }
    }

    /// Whether a change leaves alone what this adjustment is not about.
    fn keeps_the_rest(self, before: &Variant, after: &Variant) -> bool {
        match self {
            Adjustment::Lease(_) => before.renewal().is_none() || after.renewal().is_some(),
            _ => before.lease() == after.lease(),
        }
    }
}

#[doc(hidden)]
impl Variant {
    /// The length of the lease as it is configured; `None` if the lock lasts as long as its holder.
    pub fn lease(&self) -> Option<Span> {
        match self.features().service_level {
            Some(level) => level.has_lease().then(|| self.time("ttl").unwrap_or(level.lease)),
            None => self.time("ttl").filter(|_| self.settings.get("expiry") != Some(&false.into())),
        }
    }

    /// The time between two renewals; `None` if there are none. The holder of a service makes them with `extend`.
    pub fn renewal(&self) -> Option<Span> {
        if self.kind.has_opaque_client() {
            return self.time("renew");
        }
        let longest = self.features().service_level?.renewal?;
        Some(self.time("renew").map_or(longest, |renew| renew.min(longest)))
    }

    /// The interval to show beside [`lease`](Variant::lease). It is longer than `renewal` if the lock has a second timer.
    pub fn configured_renewal(&self) -> Option<Span> {
        self.features().service_level.and_then(|level| level.configured_renewal).or(self.renewal())
    }

    /// The number of servers that keep the lock's data.
    pub fn server_count(&self) -> u64 {
        let servers = Servers {
            descriptor: &self.descriptor,
            kind: self.kind,
            machines: &self.machines(),
            are_roles_exact: false,
        };
        servers.data().len() as u64
    }

    /// The options of the lock's library with their values, or else its settings.
    pub fn options(&self) -> Vec<(SettingSpec, SettingValue)> {
        let (specs, values) = match &self.preset {
            Some(chosen) => {
                (chosen.preset.options.iter().map(|option| option.spec).collect(), &chosen.options)
            }
            None => (self.descriptor.settings.to_vec(), &self.settings),
        };
        specs.into_iter().filter_map(|spec| Some((spec, values.get(spec.name)?.clone()))).collect()
    }

    /// This variant with as few options changed as possible; `None` if no such change has the wanted effect.
    pub fn adjusted(&self, wanted: Adjustment, vocabulary: &Vocabulary) -> Option<Variant> {
        if wanted.is_true_of(self) {
            return Some(self.clone());
        }
        self.with_one_change(wanted, vocabulary).or_else(|| match wanted {
            Adjustment::Servers(_) => self.with_replicas(vocabulary)?.adjusted(wanted, vocabulary),
            Adjustment::Lease(lease) => self.with_other_times(lease, wanted, vocabulary),
            Adjustment::Renewal(_) => self.with_other_times(self.lease()?, wanted, vocabulary),
            Adjustment::Tokens => None,
        })
    }

    /// The library's own reason against this value; `None` if it gives none.
    pub fn objection(&self, wanted: Adjustment) -> Option<String> {
        let (chosen, value) = (self.preset.as_ref()?, wanted.values().remove(0));
        let present = match wanted {
            Adjustment::Lease(_) => self.lease()?,
            Adjustment::Renewal(_) => self.configured_renewal()?,
            _ => return None,
        };
        let (spec, _) = self.options().into_iter().find(|(_, value)| *value == present.into())?;
        let conflict = (chosen.preset.convert)(&chosen.with(spec.name, value).options).err()?;
        Some(format!("`{}` does not fit: {}", conflict.option, conflict.why))
    }

    /// The model `NAME-failover` with the settings of this one; `None` if there is no such model.
    fn with_replicas(&self, vocabulary: &Vocabulary) -> Option<Variant> {
        let descriptor = *vocabulary.system(&format!("{}-failover", self.descriptor.name))?;
        let mut settings = Settings::defaults(descriptor.settings);
        for (name, value) in self.stated_settings(vocabulary) {
            settings.get(name)?;
            settings.set(name, value.clone());
        }
        (self.preset.is_none() && self.defects.is_empty()).then(|| Variant {
            descriptor,
            settings,
            ..self.clone()
        })
    }

    /// A library may demand that its times fit each other. So one or two that the user has not set keep their usual
    /// share of the lease.
    fn with_other_times(&self, lease: Span, wanted: Adjustment, vocabulary: &Vocabulary) -> Option<Variant> {
        let chosen = self.preset.as_ref()?;
        let usual_lease = vocabulary.variant_named(chosen.preset.name)?.lease()?;
        let scaled = |(spec, value): (SettingSpec, SettingValue)| {
            let SettingValue::Span(time) = value else { return None };
            let nanos = u128::from(time.0) * u128::from(lease.0) / u128::from(usual_lease.0);
            let value = SettingValue::from(Span::from_millis(u64::try_from(nanos.div_ceil(1_000_000)).ok()?));
            (chosen.position(spec.name).is_none() && spec.kind.check(&value).is_ok())
                .then_some((spec.name, value))
        };
        let times = Vec::from_iter(self.options().into_iter().filter_map(scaled));
        let with_each = |lock: &Variant| {
            Vec::from_iter(
                times.iter().filter_map(|(name, value)| lock.with_option(name, value.clone(), vocabulary)),
            )
        };
        let with_one = with_each(self);
        let with_two = with_one.iter().flat_map(with_each);
        let prepared = with_one.iter().cloned().chain(with_two);
        prepared
            .filter_map(|it| it.with_one_change(wanted, vocabulary))
            .find(|it| wanted.keeps_the_rest(self, it))
    }

    fn with_one_change(&self, wanted: Adjustment, vocabulary: &Vocabulary) -> Option<Variant> {
        let specs = Vec::from_iter(self.options().into_iter().map(|(spec, _)| spec));
        let changes =
            wanted.values().into_iter().flat_map(|value| specs.iter().map(move |spec| (spec, value.clone())));
        changes
            .filter(|(spec, value)| spec.kind.check(value).is_ok())
            .filter_map(|(spec, value)| self.with_option(spec.name, value, vocabulary))
            .find(|changed| wanted.is_true_of(changed) && wanted.keeps_the_rest(self, changed))
    }

    fn time(&self, setting: &str) -> Option<Span> {
        match self.settings.get(setting) {
            Some(SettingValue::Span(time)) if *time > Span::ZERO => Some(*time),
            _ => None,
        }
    }

    /// This variant with another value for one of its [`options`](Variant::options); `None` if its library refuses that.
    pub fn with_option(&self, name: &str, value: SettingValue, vocabulary: &Vocabulary) -> Option<Variant> {
        self.with_options(&[(name, value)], vocabulary)
    }

    /// Like [`with_option`](Variant::with_option), for options that the library may accept only together.
    pub fn with_options(&self, values: &[(&str, SettingValue)], vocabulary: &Vocabulary) -> Option<Variant> {
        let mut changed = self.clone();
        let Some(chosen) = &mut changed.preset else {
            values.iter().for_each(|(name, value)| changed.settings.set(name, value.clone()));
            return Some(changed);
        };
        for (name, value) in values {
            if chosen.position(name).is_none() {
                chosen.written.push(((*name).to_owned(), 0..0));
            }
            chosen.options.set(name, value.clone());
        }
        (changed.descriptor, changed.settings) = converted(chosen, vocabulary)?;
        for (name, value) in self.stated_settings(vocabulary) {
            changed.settings.get(name)?;
            changed.settings.set(name, value.clone());
        }
        Some(changed)
    }

    /// The settings that differ from the defaults of the lock, or from those that its preset gives.
    pub(crate) fn stated_settings(&self, vocabulary: &Vocabulary) -> Vec<(&str, &SettingValue)> {
        let of_preset = self.preset.as_ref().and_then(|chosen| converted(chosen, vocabulary));
        let defaults = of_preset.map_or_else(|| Settings::defaults(self.descriptor.settings), |(_, it)| it);
        self.settings.iter().filter(|(name, value)| defaults.get(name) != Some(value)).collect()
    }
}
