//! The target of a fault, as a file names it.

use crate::servers::Share;
use fencepost_model::Site;

/// A target as the file names it, before it is resolved for a variant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TargetSpec {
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
