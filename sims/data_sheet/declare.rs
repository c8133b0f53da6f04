//! Macros with which a lock declares its settings and defects. One declaration gives the type that
//! the lock's code uses, and the entries of the data sheet that scenario files are checked against.
//!
//! ```text
//! settings! {
//!     /// The settings of the lock on one Redis.
//!     pub struct RedisSettings with RedisDefect {
//!         /// the shortest pause between two polls of a held lock
//!         retry_min: Span = Span::from_millis(20), TIMEOUT;
//!     }
//! }
//! ```
//!
//! declares the setting `retry-min`. Users read the comment as its description. Then come its type,
//! its default, and the values that it accepts, if they are not all values of the type.

use fencepost_model::{SettingKind, SettingSpec, SettingValue, Settings, Span};

const MILLISECOND: Span = Span::from_millis(1);
pub(crate) const HOUR: Span = Span::from_secs(3600);
/// The longest lease that settings accept: two years. Schedulers hold a lock for a day, and some
/// for a year.
pub(crate) const LONGEST_LEASE: Span = Span::from_secs(2 * 31_557_600);

/// The valid range of a lease or a renewal interval.
pub(crate) const LEASE: SettingKind = span(MILLISECOND, LONGEST_LEASE);
/// The valid range of a part of a lease, such as a safety margin. Includes zero.
pub(crate) const PART_OF_LEASE: SettingKind = span(Span::ZERO, LONGEST_LEASE);
/// The valid range of a time-out, or of a pause that must not be zero.
pub(crate) const TIMEOUT: SettingKind = span(MILLISECOND, HOUR);
/// The valid range of a pause that may be zero.
pub(crate) const PAUSE: SettingKind = span(Span::ZERO, HOUR);
/// The valid range of clock drift, in parts per million.
pub(crate) const DRIFT: SettingKind = number(0, 500_000);
/// The valid range of the number of servers in a cluster.
pub(crate) const SERVERS: SettingKind = number(1, 9);

pub(crate) const fn span(min: Span, max: Span) -> SettingKind {
    SettingKind::Span { min, max }
}

pub(crate) const fn number(min: u64, max: u64) -> SettingKind {
    SettingKind::Number { min, max }
}

/// A type that a setting may have.
pub(crate) trait SettingType {
    /// The values that a setting of this type accepts, unless its declaration narrows them.
    const KIND: SettingKind;

    /// Reads a validated setting. Panics if it has another type.
    fn read(settings: &Settings, name: &str) -> Self;

    fn value(self) -> SettingValue;
}

macro_rules! setting_type {
    ($type:ty, $kind:expr, $variant:ident, $read:ident) => {
        impl SettingType for $type {
            const KIND: SettingKind = $kind;

            fn read(settings: &Settings, name: &str) -> $type {
                settings.$read(name)
            }

            fn value(self) -> SettingValue {
                SettingValue::$variant(self)
            }
        }
    };
}

setting_type!(bool, SettingKind::Flag, Flag, flag);
setting_type!(u64, number(0, u64::MAX), Number, number);
setting_type!(Span, span(Span::ZERO, Span(u64::MAX)), Span, span);

impl SettingType for usize {
    const KIND: SettingKind = <u64 as SettingType>::KIND;

    fn read(settings: &Settings, name: &str) -> usize {
        settings.number(name) as usize
    }

    fn value(self) -> SettingValue {
        SettingValue::Number(self as u64)
    }
}

/// `0s` in a scenario file is `None`.
impl SettingType for Option<Span> {
    const KIND: SettingKind = <Span as SettingType>::KIND;

    fn read(settings: &Settings, name: &str) -> Option<Span> {
        Some(settings.span(name)).filter(|span| *span > Span::ZERO)
    }

    fn value(self) -> SettingValue {
        SettingValue::Span(self.unwrap_or_default())
    }
}

/// Replaces `_` by `-`.
pub(crate) const fn hyphenated<const N: usize>(field: &str) -> [u8; N] {
    let (mut name, mut index) = ([0; N], 0);
    while index < N {
        name[index] = if field.as_bytes()[index] == b'_' { b'-' } else { field.as_bytes()[index] };
        index += 1;
    }
    name
}

/// Converts a field name to the setting's name in scenario files: `retry_min` becomes `retry-min`.
macro_rules! setting_name {
    ($field:ident) => {{
        const FIELD: &str = stringify!($field);
        const NAME: [u8; FIELD.len()] = crate::data_sheet::declare::hyphenated(FIELD);
        const {
            match str::from_utf8(&NAME) {
                Ok(name) => name,
                Err(_) => panic!("a field has an ASCII name"),
            }
        }
    }};
}

/// Declares a lock's settings struct; the [module](crate::data_sheet::declare) shows the syntax. The optional `with`
/// clause names the lock's enum of defects. The optional `adjust` clause names a function that resolves
/// conflicting settings.
macro_rules! settings {
    (@kind $type:ty) => { <$type as crate::data_sheet::declare::SettingType>::KIND };
    (@kind $type:ty, $kind:expr) => { $kind };
    (
        $(#[doc = $about:literal])+
        pub struct $Settings:ident $(with $Defect:ident)? {
            $($(#[doc = $line:literal])+ $field:ident: $type:ty = $default:expr $(, $kind:expr)?;)+
        }
        $(adjust $adjust:path)?
    ) => {
        $(#[doc = $about])+
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $Settings {
            $($(#[doc = $line])+ pub $field: $type,)+
            $(#[doc = concat!("The [`", stringify!($Defect), "`]s that are switched on.")]
            pub defects: crate::EnabledDefects,)?
        }

        impl $Settings {
            /// The name, type, default and description of each setting, for checking scenario files.
            pub const SPECS: &'static [fencepost_model::SettingSpec] = &[$(fencepost_model::SettingSpec {
                name: setting_name!($field),
                kind: settings!(@kind $type $(, $kind)?),
                default: || <$type as crate::data_sheet::declare::SettingType>::value($default),
                about: fencepost_model::comment!($($line)+),
            }),+];

            /// Reads a scenario variant's settings into this struct, with all defects off. Missing settings
            /// get their defaults, because a user's own lock may declare only some of them.
            pub fn of(settings: &fencepost_model::Settings) -> $Settings {
                let settings = &*settings.with_defaults_of($Settings::SPECS);
                let read = $Settings {
                    $($field: <$type as crate::data_sheet::declare::SettingType>::read(settings, setting_name!($field)),)+
                    $(defects: $Defect::switches(&[]),)?
                };
                $(let read = $adjust(read);)?
                read
            }

            /// The value of each setting, in the order of `SPECS`.
            #[doc(hidden)]
            #[inline]
            #[allow(dead_code, reason = "only locks that run on real servers need it")]
            pub fn values(&self) -> Vec<fencepost_model::SettingValue> {
                vec![$(<$type as crate::data_sheet::declare::SettingType>::value(self.$field)),+]
            }

            /// Reads the settings of a run, with its defects.
            #[allow(dead_code, reason = "settings may be a part of others, which are read instead")]
            pub(crate) fn of_plan(plan: &fencepost_model::Plan) -> $Settings {
                let read = plan.variant.settings.parse_cached($Settings::of);
                $(let read = read.with($Defect::switches(&plan.variant.defects));)?
                read
            }
        }

        impl Default for $Settings {
            fn default() -> $Settings {
                $Settings::of(&fencepost_model::Settings::default())
            }
        }

        $(impl $Settings {
            pub fn with(self, defects: crate::EnabledDefects) -> $Settings {
                $Settings { defects, ..self }
            }

            /// Whether the lock runs with this defect. Always `false` in a build without the simulator.
            #[inline]
            pub fn has(&self, defect: $Defect) -> bool {
                self.defects.is_planted(defect as usize)
            }
        })?
    };
}

/// Concatenates the setting declarations of two `settings!` structs at compile time, omitting the named
/// settings.
macro_rules! joined_specs {
    ($First:ty, $Second:ty $(; $($name:literal),+)?) => {
        &const {
            const NAMES: &[&str] = &[$($($name),+)?];
            const COUNT: usize = <$First>::SPECS.len() + <$Second>::SPECS.len() - NAMES.len();
            crate::data_sheet::declare::joined_without::<COUNT>(<$First>::SPECS, <$Second>::SPECS, NAMES)
        }
    };
}

pub(crate) const fn joined_without<const N: usize>(
    first: &[SettingSpec],
    second: &[SettingSpec],
    names: &[&str],
) -> [SettingSpec; N] {
    const fn is_same(one: &[u8], other: &[u8]) -> bool {
        match (one, other) {
            ([first, one @ ..], [second, other @ ..]) => *first == *second && is_same(one, other),
            _ => one.is_empty() && other.is_empty(),
        }
    }
    const fn contains(names: &[&str], name: &str) -> bool {
        matches!(names, [first, rest @ ..] if is_same(first.as_bytes(), name.as_bytes()) || contains(rest, name))
    }
    let (mut kept, mut count, mut index) = ([second[0]; N], 0, 0);
    while index < first.len() + second.len() {
        let spec = if index < first.len() { first[index] } else { second[index - first.len()] };
        if !contains(names, spec.name) {
            kept[count] = spec;
            count += 1;
        }
        index += 1;
    }
    kept
}

/// Declares an enum for a setting with named values. Each variant's doc comment is shown to users.
macro_rules! words {
    (
        $(#[doc = $about:literal])+
        pub enum $Choice:ident { $($(#[doc = $line:literal])+ $Variant:ident = $word:literal,)+ }
    ) => {
        $(#[doc = $about])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $Choice { $($(#[doc = $line])+ $Variant,)+ }

        impl crate::data_sheet::declare::SettingType for $Choice {
            const KIND: fencepost_model::SettingKind =
                fencepost_model::SettingKind::Word(&[$(($word, fencepost_model::comment!($($line)+)),)+]);

            fn read(settings: &fencepost_model::Settings, name: &str) -> $Choice {
                match settings.word(name) {
                    $($word => $Choice::$Variant,)+
                    other => panic!("setting `{name}` cannot be `{other}`"),
                }
            }

            fn value(self) -> fencepost_model::SettingValue {
                let word = match self { $($Choice::$Variant => $word,)+ };
                fencepost_model::SettingValue::Word(word.to_owned())
            }
        }
    };
}

/// Declares the defects that can be switched on to make a lock break its claims. Each has a scenario
/// in `scenarios/zoo` and a description, which users read.
macro_rules! defects {
    (
        $(#[doc = $about:literal])+
        pub enum $Defect:ident { $($(#[doc = $line:literal])+ $Variant:ident = $name:literal,)+ }
    ) => {
        $(#[doc = $about])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $Defect { $($(#[doc = $line])+ $Variant,)+ }

        impl $Defect {
            /// The name and description of each defect, for checking scenario files.
            pub const SPECS: &'static [fencepost_model::DefectSpec] =
                &[$(fencepost_model::DefectSpec { name: $name, about: fencepost_model::comment!($($line)+) }),+];

            pub(crate) fn switches(names: &[String]) -> crate::EnabledDefects {
                crate::EnabledDefects::named($Defect::SPECS, names)
            }
        }
    };
}

#[cfg(test)]
mod tests {
    use fencepost_model::{SettingKind, SettingValue, Settings, Span};

    defects! {
        /// Dummy defects for testing the `defects!` macro.
        pub enum Bug {
            /// it forgets
            Forgets = "forgets",
            /// it lies,
            /// and twice
            Lies = "lies",
        }
    }

    words! {
        /// A dummy setting type for testing the `words!` macro.
        pub enum Colour {
            /// like grass
            Green = "green",
            /// like blood
            Red = "red",
        }
    }

    settings! {
        /// Dummy settings of several types for testing the `settings!` macro.
        pub struct TestSettings with Bug {
            /// the shortest pause
            retry_min: Span = Span(7), super::TIMEOUT;
            /// its colour
            colour: Colour = Colour::Red;
            /// how often it is renewed
            renew: Option<Span> = None;
        }
        adjust TestSettings::adjusted
    }

    impl TestSettings {
        fn adjusted(self) -> TestSettings {
            TestSettings { retry_min: self.retry_min.max(Span(5)), ..self }
        }
    }

    #[test]
    fn a_declaration_gives_the_data_sheet_and_reads_the_settings() {
        let [pause, colour, _] = TestSettings::SPECS else { panic!("three settings") };
        assert_eq!(
            (pause.name, pause.kind, pause.about),
            ("retry-min", super::TIMEOUT, "the shortest pause")
        );
        assert_eq!(colour.kind, SettingKind::Word(&[("green", "like grass"), ("red", "like blood")]));

        let defaults = TestSettings::of(&Settings::default());
        assert_eq!((defaults.retry_min, defaults.colour, defaults.renew), (Span(7), Colour::Red, None));
        let mut changed = Settings::default();
        changed.set("retry-min", SettingValue::Span(Span(1)));
        changed.set("colour", SettingValue::Word("green".to_owned()));
        changed.set("renew", SettingValue::Span(Span(9)));
        let read = TestSettings::of(&changed);
        assert_eq!((read.retry_min, read.colour, read.renew), (Span(5), Colour::Green, Some(Span(9))));
    }

    #[test]
    fn a_defect_is_switched_on_by_its_name() {
        assert_eq!(Bug::SPECS[Bug::Lies as usize].about, "it lies, and twice");
        let lies = TestSettings::of(&Settings::default()).with(Bug::switches(&["lies".to_owned()]));
        assert!(lies.has(Bug::Lies) && !lies.has(Bug::Forgets));
    }
}
