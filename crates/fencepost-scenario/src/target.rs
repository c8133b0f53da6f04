//! Reads the targets of faults.

use crate::clients::Clients;
use crate::read::Word;
use crate::servers::{SINGLES, Share, numbered};
use crate::variants::Variants;
use crate::{Diagnostics, Variant, Vocabulary};
use fencepost_model::{Descriptor, MachineSpec, Settings, Site};

/// The target name for any lock's main server, so that one fault applies to every lock in a comparison.
pub(crate) const SERVER: &str = "server";

/// The highest number in the name of a client.
const MAX_CLIENTS: u32 = 100_000;

/// A target as the file names it, before it is resolved for a variant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum TargetSpec {
    /// The newest owner that thinks it holds the lock when the fault fires.
    Holder,
    /// A client that is drawn at random.
    #[default]
    AnyClient,
    /// The external provider, which only some variants have.
    Provider,
    /// A client or the resource, both of which exist in every variant. For `cancel` and `at-point` faults, it
    /// may also be a single owner.
    Machine(String),
    /// A server, named directly or by its role, such as `store`. The matching machine depends on the variant;
    /// there may be none.
    Part(String),
    /// All servers of a role, such as `replicas`. It holds the singular.
    All(String),
    /// One client or server that is drawn at random, even after `from`: `any-client`, `any-node`.
    Any(Box<TargetSpec>),
    Share(Share),
    Clients,
    List(Vec<TargetSpec>),
}

/// The valid targets of one scenario.
pub(crate) struct Targets {
    clients: Clients,
    roles: Vec<&'static str>,
    machines: Vec<String>,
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
        Targets { clients, roles, machines, provider, server_datagrams }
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

/// The number in a client's name, such as 3 in `c3`; `None` for any other word.
pub(crate) fn client_number(word: &str) -> Option<u32> {
    let client = client_and_owner(word).filter(|_| !word.contains('.'))?.0;
    u32::try_from(client).ok().filter(|number| *number <= MAX_CLIENTS)
}

/// Parses the client and owner numbers from a name such as `c1.2`. A plain `c1` means the client's first
/// owner.
fn client_and_owner(word: &str) -> Option<(u64, u64)> {
    let (client, owner) = word.strip_prefix('c')?.split_once('.').unwrap_or((&word[1..], "1"));
    Some((number(client)?, number(owner)?))
}

/// Parses a positive integer without sign or leading zeros, so that every name has one spelling.
pub(crate) fn number(digits: &str) -> Option<u64> {
    let plain = digits.bytes().all(|byte| byte.is_ascii_digit()) && !digits.starts_with('0');
    digits.parse().ok().filter(|_| plain)
}

impl TargetSpec {
    /// The entries of a list, or else this target alone.
    pub(crate) fn members(&self) -> &[TargetSpec] {
        match self {
            TargetSpec::List(members) => members,
            single => std::slice::from_ref(single),
        }
    }

    pub(crate) fn has_server(&self) -> bool {
        match self {
            TargetSpec::Any(one) => one.has_server(),
            TargetSpec::List(members) => members.iter().any(TargetSpec::has_server),
            _ => matches!(self, TargetSpec::Part(_) | TargetSpec::All(_) | TargetSpec::Share(_)),
        }
    }

    pub(crate) fn is_resource_or_provider(&self) -> bool {
        *self == TargetSpec::Provider || *self == TargetSpec::Machine(Site::Resource.name().to_owned())
    }

    /// The keyword for this target, used in the name that seeds the fault's random draws.
    pub(crate) fn word(&self) -> &str {
        match self {
            TargetSpec::Holder => "holder",
            TargetSpec::AnyClient => "client",
            TargetSpec::Provider => Site::Provider.name(),
            TargetSpec::Machine(word) | TargetSpec::Part(word) | TargetSpec::All(word) => word,
            TargetSpec::Any(one) => one.word(),
            TargetSpec::Share(share) => share.word(),
            TargetSpec::Clients => "clients",
            TargetSpec::List(_) => "list",
        }
    }
}

/// Maps the random number `rank` to a number below `count`. Uses jump consistent hashing (Lamping and
/// Veach, 2014), so that changing `count` by one changes as few results as possible.
pub(crate) fn choose_index(count: u32, rank: u64) -> u32 {
    let (mut state, mut chosen, mut next) = (rank, 0, 0u64);
    while next < u64::from(count) {
        chosen = next;
        state = state.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        next = ((chosen + 1) << 31) / ((state >> 33) + 1);
    }
    chosen as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_one_spelling() {
        assert_eq!(client_and_owner("c3"), Some((3, 1)));
        assert_eq!(client_and_owner("c3.12"), Some((3, 12)));
        for word in ["c", "c0", "c01", "c+1", "c1.", "c1.0", "c1.1.1", "cé", "x1", ""] {
            assert_eq!(client_and_owner(word), None, "{word}");
        }
    }

    #[test]
    fn adding_a_choice_moves_few_draws_and_only_to_the_new_choice() {
        let ranks: Vec<u64> = (1..=10_000u64).map(|i| i.wrapping_mul(0x9e37_79b9_7f4a_7c15)).collect();
        let moved: Vec<_> =
            ranks.iter().filter(|rank| choose_index(5, **rank) != choose_index(6, **rank)).collect();
        assert!(moved.iter().all(|rank| choose_index(6, **rank) == 5));
        assert!((1_400..1_900).contains(&moved.len()), "{} of 10000 moved", moved.len());
        assert_eq!(choose_index(1, 7), 0);
    }
}
