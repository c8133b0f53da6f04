//! Turns words for servers, such as `store`, `replicas` or `majority`, into the servers of one lock.

use crate::random::choose_index;
use fencepost_model::{Descriptor, LockKind, MachineSpec, Target};

/// The target name for any lock's main server, so that one fault applies to every lock in a comparison.
const SERVER: &str = "server";

pub(crate) const THAT_SERVER: &str = "that-server";
pub(crate) const LEADER: &str = "leader";
const FOLLOWER: &str = "follower";
const REPLICA: &str = "replica";

/// The roles that locks give to their main servers. Each stands for the other.
pub(crate) const MAIN_ROLES: [&str; 2] = ["store", "node"];

/// The words for one server that need no role in a data sheet.
pub(crate) const SINGLES: [&str; 6] = [SERVER, THAT_SERVER, LEADER, FOLLOWER, MAIN_ROLES[0], MAIN_ROLES[1]];

fencepost_model::named! {
    /// A share of the servers that keep data, and the same share of each other role, such as sentinels.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Share {
        /// just over half of the servers
        Majority = "majority",
        /// just under half of the servers
        Minority = "minority",
        /// a minority with the leader in it
        LeaderSide = "leader-side",
    }
}

/// The servers of one variant.
#[derive(Clone, Copy)]
pub(crate) struct Servers<'a> {
    pub descriptor: &'a Descriptor,
    pub kind: LockKind,
    pub machines: &'a [MachineSpec],
    /// Whether `store` and `node` each mean only the locks that have that role.
    pub are_roles_exact: bool,
}

impl Servers<'_> {
    /// The server that this word means after `who`. `server` is the leader, if the lock elects one.
    pub fn one(self, word: &str, rank: u64) -> Option<Target> {
        self.any(if word == SERVER && self.has_role(LEADER) { LEADER } else { word }, rank)
    }

    /// One server with this name or role. The random number `rank` selects among several.
    pub fn any(self, word: &str, rank: u64) -> Option<Target> {
        let all = self.called(word);
        all.get(choose_index(all.len() as u32, rank) as usize).cloned()
    }

    /// Like [`one`](Servers::one), but by name, for what has to be settled before the run. An elected leader is not
    /// known then.
    pub fn one_at_start(self, word: &str, rank: u64) -> Option<Target> {
        let word = match word {
            LEADER | FOLLOWER if self.main().len() != 1 => return None,
            LEADER => SERVER,
            FOLLOWER => REPLICA,
            other => other,
        };
        self.any(word, rank)
    }

    /// The servers that the plural of this word means.
    pub fn all(self, word: &str) -> Vec<Target> {
        match word {
            SERVER => self.tiers().concat(),
            _ if self.is_main(word) => self.data(),
            _ => self.called(word),
        }
    }

    /// The servers that this word means after `from`. To be cut off from the store is to reach no part of it.
    pub fn other_side(self, word: &str) -> Vec<Target> {
        self.all(if self.is_main(word) { SERVER } else { word })
    }

    /// A share of the servers, which `rank` selects. It has as few of `avoided` as possible.
    pub fn share(self, share: Share, rank: u64, avoided: &[Target]) -> Vec<Target> {
        let mut chosen = Vec::new();
        for (index, mut tier) in self.tiers().into_iter().enumerate() {
            let has_leader = index == 0 && share == Share::LeaderSide;
            let is_relative = avoided.iter().any(|it| matches!(it, Target::Leader | Target::Follower(_)));
            if (has_leader || index == 0 && is_relative) && self.leader().is_some() {
                tier = [self.called(LEADER), self.called(FOLLOWER)].concat();
            }
            let start = choose_index(tier.len() as u32, rank) as usize;
            tier.rotate_left(start);
            tier.sort_by_key(|it| (!(has_leader && *it == Target::Leader), avoided.contains(it)));
            let majority = tier.len() / 2 + 1;
            let count = if share == Share::Majority { majority } else { tier.len() - majority };
            chosen.extend(tier.into_iter().take(count.max(has_leader.into())));
        }
        chosen
    }

    /// The servers that keep the lock's data.
    pub fn data(self) -> Vec<Target> {
        self.named(|it| Some(it.role) == self.main_role() || it.role == REPLICA)
    }

    /// The servers that have this name or role.
    fn called(self, word: &str) -> Vec<Target> {
        let exact = self.named(|it| it.role == word || it.name == word);
        match (word, numbered(word)) {
            _ if !exact.is_empty() => exact,
            _ if self.is_main(word) => self.main(),
            (THAT_SERVER, _) if !self.main().is_empty() => vec![Target::ThatServer],
            (LEADER, _) => self.leader().into_iter().collect(),
            (FOLLOWER, _) if self.leader().is_some() => {
                (1..self.data().len() as u32).map(Target::Follower).collect()
            }
            (_, Some((role, number))) => self.all(role).into_iter().nth(number - 1).into_iter().collect(),
            _ => Vec::new(),
        }
    }

    /// The elected leader, the current primary, or the only server. A real system has to say who leads.
    fn leader(self) -> Option<Target> {
        match (&self.main()[..], self.data().len()) {
            _ if self.has_role(LEADER) => Some(Target::Leader),
            ([only], 1) => Some(only.clone()),
            ([_], _) if !self.kind.is_real() => Some(Target::Leader),
            _ => None,
        }
    }

    /// The servers that keep data, followed by those of each other role. None of the lists is empty.
    fn tiers(self) -> Vec<Vec<Target>> {
        if self.main().is_empty() {
            return Vec::new();
        }
        let others = self.descriptor.roles.iter().skip(1).filter(|(role, _)| *role != REPLICA);
        let others = others.map(|(role, _)| self.named(|it| it.role == *role));
        [self.data()].into_iter().chain(others).filter(|tier| !tier.is_empty()).collect()
    }

    fn is_main(self, word: &str) -> bool {
        let is_synonym = MAIN_ROLES.contains(&word) && !self.are_roles_exact && !self.has_role(word);
        word == SERVER || Some(word) == self.main_role() || is_synonym
    }

    fn main(self) -> Vec<Target> {
        self.named(|it| Some(it.role) == self.main_role())
    }

    fn main_role(self) -> Option<&'static str> {
        self.descriptor.roles.first().map(|(role, _)| *role)
    }

    fn has_role(self, role: &str) -> bool {
        self.descriptor.roles.iter().any(|(known, _)| *known == role)
    }

    fn named(self, is_wanted: impl Fn(&MachineSpec) -> bool) -> Vec<Target> {
        self.machines.iter().filter(|it| is_wanted(it)).map(|it| Target::Named(it.name.clone())).collect()
    }
}

/// Splits a word such as `server-2` into its role and its number, which counts from 1.
pub(crate) fn numbered(word: &str) -> Option<(&str, usize)> {
    let (role, digits) = word.rsplit_once('-')?;
    Some((role, usize::try_from(crate::words::number(digits)?).ok()?))
}
