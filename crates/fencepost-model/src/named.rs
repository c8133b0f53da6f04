//! A macro for enums whose variants users choose or read by name.

/// Declares an enum whose variants have a name and a meaning. Users read both, in scenario files, in
/// messages and in `fencepost explain`.
///
/// ```
/// fencepost_model::named! {
///     /// The check at the resource.
///     #[derive(Clone, Copy, Debug, PartialEq, Eq)]
///     pub enum Gate, default None {
///         /// the resource accepts every operation
///         None = "none",
///         /// the resource refuses old tokens
///         Token = "token",
///     }
/// }
/// assert_eq!((Gate::default().word(), Gate::Token.word()), ("none", "token"));
/// assert_eq!(Gate::Token.meaning(), "the resource refuses old tokens");
/// ```
#[macro_export]
macro_rules! named {
    (
        $(#[$about:meta])*
        pub enum $Name:ident $(, default $Default:ident)? {
            $($(#[doc = $line:literal])+ $Variant:ident = $word:literal,)+
        }
    ) => {
        $(#[$about])*
        pub enum $Name { $($(#[doc = $line])+ $Variant,)+ }

        impl $Name {
            /// Every variant with its name and its meaning, in declaration order.
            pub const ALL: &'static [($Name, &'static str, &'static str)] =
                &[$(($Name::$Variant, $word, $crate::comment!($($line)+)),)+];

            /// The name in files and messages.
            pub const fn word(self) -> &'static str {
                $Name::ALL[self as usize].1
            }

            pub const fn meaning(self) -> &'static str {
                $Name::ALL[self as usize].2
            }

            /// The variant with this name.
            pub fn of(word: &str) -> Option<$Name> {
                $Name::ALL.iter().find(|(_, known, _)| *known == word).map(|(variant, ..)| *variant)
            }
        }

        $(impl Default for $Name {
            fn default() -> $Name {
                $Name::$Default
            }
        })?
    };
}

/// Joins the lines of a doc comment into one text, without the leading space.
#[doc(hidden)]
#[macro_export]
macro_rules! comment {
    ($($line:literal)+) => { concat!($($line),+).split_at(1).1 };
}
