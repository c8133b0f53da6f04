//! The two places where owners do their work while they hold a lock.

use serde::Serialize;

/// The place of an operation that an owner performs under a lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Site {
    /// The resource that the lock protects, such as the owners' own database.
    #[default]
    Resource,
    /// An external service that does jobs for owners and knows nothing of their lock, such as a
    /// payment service.
    Provider,
}

impl Site {
    /// The name of the machine and the process that run the resource or the provider.
    pub const fn name(self) -> &'static str {
        match self {
            Site::Resource => "resource",
            Site::Provider => "provider",
        }
    }

    /// Lets serialisation omit the default site, for backward compatibility.
    pub const fn is_resource(&self) -> bool {
        matches!(self, Site::Resource)
    }
}
