//! Reads the targets of faults.

use crate::clients::{Clients, client_and_owner};
use crate::section::Word;
use crate::servers::{SINGLES, Share, numbered};
use crate::target_spec::TargetSpec;
use crate::variants::Variants;
use crate::{Diagnostics, Variant, Vocabulary};
use fencepost_model::{Descriptor, MachineSpec, SettingSpec, Settings};

/// The valid targets of one scenario.
pub(crate) struct Targets {
    clients: Clients,
    roles: Vec<&'static str>,
    pub(crate) machines: Vec<String>,
    /// The names of all variants, valid or not.
    pub(crate) variants: Vec<String>,
    /// The settings of their locks. Several locks can have one of the same name.
    pub(crate) settings: Vec<SettingSpec>,
    provider: bool,
    /// Whether the servers of some variant communicate by datagrams.
    pub(crate) server_datagrams: bool,
}

impl Targets {
    pub(crate) fn new(clients: Clients, variants: &Variants, vocabulary: &Vocabulary) -> Targets {
        let mut roles: Vec<_> = vocabulary
            .systems
            .iter()
            .flat_map(|system| system.roles.iter().map(|(role, _)| *role))
            .chain(SINGLES)
            .collect();
        roles.sort_unstable();
        roles.dedup();
        let mut specs: Vec<MachineSpec> = variants.valid.iter().flat_map(Variant::machines).collect();
        if !variants.invalid.is_empty() {
            // An invalid variant's machines are unknown, so accept any lock's machines as targets to avoid
            // follow-up errors.
            let defaults = |system: &Descriptor| (system.machines)(&Settings::defaults(system.settings));
            specs.extend(vocabulary.systems.iter().flat_map(defaults));
        }
        let mut machines: Vec<_> = specs.into_iter().map(|spec| spec.name).collect();
        machines.sort_unstable();
        machines.dedup();
        let uses_datagrams = |variant: &Variant| (variant.descriptor.features)(&variant.settings).datagrams;
        let server_datagrams = variants.valid.iter().any(uses_datagrams);
        let provider = variants.valid.iter().any(|variant| variant.provider.is_some());
        // Accept `provider` as a target if any variant is invalid, because that variant may have one.
        let provider = provider || !variants.invalid.is_empty();
        let settings = variants.valid.iter().flat_map(|it| it.descriptor.settings).copied().collect();
        let variants = variants.valid.iter().map(|it| &it.name).chain(&variants.invalid).cloned().collect();
        Targets { clients, roles, machines, variants, settings, provider, server_datagrams }
    }

    /// Reads a target. Reports an error if it is unknown.
    pub(crate) fn who(&self, word: &Word<'_>, errors: &mut Diagnostics) -> Option<TargetSpec> {
        match word.text {
            "clients" => return Some(TargetSpec::Clients),
            "any-client" => return Some(TargetSpec::Any(Box::new(TargetSpec::AnyClient))),
            "holder" => return Some(TargetSpec::Holder),
            "client" => return Some(TargetSpec::AnyClient),
            "resource" => return Some(TargetSpec::Machine(word.text.to_owned())),
            "provider" if self.provider => return Some(TargetSpec::Provider),
            _ => {}
        }
        if let Some(servers) = self.servers(word.text) {
            return Some(servers);
        }
        if let Some((client, owner)) = client_and_owner(word.text) {
            return if self.clients.contains(client, owner) {
                Some(TargetSpec::Machine(format!("c{client}")))
            } else {
                self.absent(word, errors)
            };
        }
        let mut valid = vec!["holder", "client", "clients", "servers", "resource"];
        valid.extend(Share::ALL.iter().map(|(_, word, _)| word));
        valid.extend(self.provider.then_some("provider"));
        valid.extend(&self.roles);
        valid.extend(self.machines.iter().map(String::as_str));
        let intro = format!("targets are clients ({}), owners (`c1.1`) and", self.clients.describe());
        errors.add_unknown("unknown-target", word.span.clone(), word.text, &valid, &intro);
        None
    }

    fn servers(&self, word: &str) -> Option<TargetSpec> {
        let is_role = |word: &&str| self.roles.contains(word);
        let is_numbered =
            numbered(word).is_some_and(|(role, number)| is_role(&role) && number <= self.machines.len());
        if is_role(&word) || is_numbered || self.machines.iter().any(|name| name == word) {
            return Some(TargetSpec::Part(word.to_owned()));
        }
        let all = word.strip_suffix('s').filter(is_role).map(|role| TargetSpec::All(role.to_owned()));
        let any = word.strip_prefix("any-").filter(is_role).map(|role| TargetSpec::Part(role.to_owned()));
        all.or(any.map(|one| TargetSpec::Any(Box::new(one)))).or(Share::of(word).map(TargetSpec::Share))
    }

    /// Reads the name of one machine, which no role or group can stand for.
    pub(crate) fn machine(&self, word: &Word<'_>, errors: &mut Diagnostics) -> Option<String> {
        if client_and_owner(word.text).is_some() {
            return self.client(word, errors);
        }
        let mut valid = vec!["c1", "resource"];
        valid.extend(self.provider.then_some("provider"));
        valid.extend(self.machines.iter().map(String::as_str));
        word.among(&valid, "unknown-machine", "name one machine, such as", errors).map(str::to_owned)
    }

    /// Reads a fault target that must be a contender for the lock: `client`, `c1` or `c1.1`.
    pub(crate) fn contender(&self, word: &Word<'_>, errors: &mut Diagnostics) -> Option<TargetSpec> {
        if word.text == "client" {
            return Some(TargetSpec::AnyClient);
        }
        let named = client_and_owner(word.text);
        self.named("unknown-client", "client", named, word, errors).map(TargetSpec::Machine)
    }

    /// Reads the process or owner that an `at-point` fault targets. Unlike [`who`](Targets::who), this does
    /// not replace an owner with its client.
    pub(crate) fn point_in(&self, word: &Word<'_>, errors: &mut Diagnostics) -> Option<TargetSpec> {
        let who = self.who(word, errors)?;
        Some(if Targets::is_owner(word.text) { TargetSpec::Machine(word.text.to_owned()) } else { who })
    }

    /// Whether a word has the form of an owner's name. The owner need not exist.
    pub(crate) fn is_owner(word: &str) -> bool {
        word.contains('.') && client_and_owner(word).is_some()
    }

    pub(crate) fn client(&self, word: &Word<'_>, errors: &mut Diagnostics) -> Option<String> {
        let named = client_and_owner(word.text).filter(|_| !word.text.contains('.'));
        self.named("unknown-client", "c1", named, word, errors)
    }

    pub(crate) fn owner(&self, word: &Word<'_>, errors: &mut Diagnostics) -> Option<String> {
        let named = client_and_owner(word.text).filter(|_| word.text.contains('.'));
        self.named("unknown-owner", "c1.1", named, word, errors)
    }

    fn named(
        &self,
        code: &'static str,
        first: &str,
        named: Option<(u64, u64)>,
        word: &Word<'_>,
        errors: &mut Diagnostics,
    ) -> Option<String> {
        match named {
            Some((client, owner)) if self.clients.contains(client, owner) => Some(word.text.to_owned()),
            Some(_) => self.absent(word, errors),
            None => {
                let intro =
                    format!("clients are {}, owners are such as `c1.1`; write", self.clients.describe());
                errors.add_unknown(code, word.span.clone(), word.text, &[first], &intro);
                None
            }
        }
    }

    fn absent<T>(&self, word: &Word<'_>, errors: &mut Diagnostics) -> Option<T> {
        let message = format!("unknown target {}", crate::words::quote(word.text));
        let owners = self.clients.owners;
        let label =
            format!("this scenario has clients {}, each with {owners} owners", self.clients.describe());
        let label = if owners == 1 { label.replace("1 owners", "one owner") } else { label };
        let help = "raise `clients.count` or `clients.owners-per-client`, or use a role such as `holder`";
        errors.add("unknown-target", word.span.clone(), message, label, help);
        None
    }
}
