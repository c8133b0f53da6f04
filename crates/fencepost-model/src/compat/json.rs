//! Renamed JSON fields, for `#[serde(flatten, with = "...")]`. Each is written under both names, and read
//! under either.

macro_rules! both_names {
    ($current:ident, $old:ident) => {
        pub mod $current {
            use serde::de::Error;
            use serde::{Deserialize, Deserializer, Serialize, Serializer};

            #[derive(Serialize, Deserialize)]
            struct Both<T> {
                $current: Option<T>,
                $old: Option<T>,
            }

            pub fn serialize<T: Serialize, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
                Both { $current: Some(value), $old: Some(value) }.serialize(to)
            }

            pub fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
                from: D,
            ) -> Result<T, D::Error> {
                let both = Both::deserialize(from)?;
                both.$current.or(both.$old).ok_or_else(|| Error::missing_field(stringify!($current)))
            }
        }
    };
}

both_names!(runtime, ground);
both_names!(effect, upset);
