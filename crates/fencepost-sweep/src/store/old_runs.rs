//! Converts the stored runs of older formats where they are read.

use fencepost_model::property_name::{AVAILABLE, BOUNDED_HOLD, KEEPS_RENEWING, KEEPS_SERVING, USABLE_LEASE};

/// The properties that a run of an older format has not judged, unless it lists them.
pub(super) const NEWER_PROPERTIES: [&str; 5] =
    [AVAILABLE, USABLE_LEASE, KEEPS_RENEWING, BOUNDED_HOLD, KEEPS_SERVING];

/// The ids of shipped scenarios in format 1, each with today's id.
const RENAMED_SCENARIOS: [(&str, &str); 4] = [
    ("quorum-claims", "paxos-claims"),
    ("quorum-clock-rates", "paxos-clock-rates"),
    ("quorum-storm", "paxos-storm"),
    ("quorum-without-extensions", "paxos-without-extensions"),
];

/// Today's id of a stored scenario.
pub(super) fn current_id(id: &str) -> &str {
    RENAMED_SCENARIOS.iter().find(|(former, _)| *former == id).map_or(id, |(_, current)| current)
}

/// The id that a scenario had in format 1.
pub fn former_id(id: &str) -> &str {
    RENAMED_SCENARIOS.iter().find(|(_, current)| *current == id).map_or(id, |(former, _)| former)
}

/// The key `runtime` of `run.json`. Up to format 9 it is called `ground`, or has both names.
pub(super) mod runtime {
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    #[derive(Serialize, Deserialize)]
    struct Keys {
        runtime: Option<String>,
        #[serde(skip_serializing)]
        ground: Option<String>,
    }

    pub fn serialize<S: Serializer>(runtime: &str, to: S) -> Result<S::Ok, S::Error> {
        Keys { runtime: Some(runtime.to_owned()), ground: None }.serialize(to)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
        let keys = Keys::deserialize(from)?;
        keys.runtime.or(keys.ground).ok_or_else(|| Error::missing_field("runtime"))
    }
}
