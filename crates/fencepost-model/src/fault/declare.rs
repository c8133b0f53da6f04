//! The macro behind the list of faults in `kinds.rs`.

/// Declares [`Fault`](super::Fault) and [`FaultKind`](super::FaultKind). The type of each field must have
/// the name of a variant of [`FaultParameter`](super::FaultParameter).
/// `as operation` marks what operators do on purpose.
macro_rules! faults {
    ($(
        $(#[doc = $about:literal])+
        $Kind:ident = $word:literal $(as $operation:ident)? $(at $who:ident: $target:ident)? {
            $($(#[$meta:meta])* $field:ident: $Type:ident $(<$Of:ident>)? = $spec:expr),* $(,)?
        }
        noun: $noun:literal, summary: $summary:literal, harms: $harms:literal, cure: $cure:literal,
        example: $example:literal, hits: $hits:ident, ends: $ends:ident, impact: $impact:ident
        $(, $fact:ident: $value:expr)*;
    )+) => {
        /// A kind of fault, with its parameters.
        ///
        /// The type parameters let plans and scenario files share this enum. A plan has concrete targets,
        /// times and clock offsets; a scenario has descriptions, such as distributions, to draw them from.
        #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Fault<Who = Target, Time = Span, Offset = i64> {
            $($(#[doc = $about])+ $Kind { $($who: Who,)? $($(#[$meta])* $field: $Type $(<$Of>)?,)* },)+
        }

        named! {
            /// A kind of fault, without its parameters.
            #[derive(Clone, Copy, Debug, PartialEq, Eq)]
            pub enum FaultKind { $($(#[doc = $about])+ $Kind = $word,)+ }
        }

        operation_patterns! { $($($operation $Kind)?)+ }

        impl FaultKind {
            pub const fn facts(self) -> FaultFacts {
                match self {
                    $(FaultKind::$Kind => FaultFacts {
                        noun: $noun, summary: $summary, harms: $harms, cure: $cure, example: $example,
                        $($fact: $value,)*
                        ..FaultFacts::of($hits, $ends, $impact)
                    },)+
                }
            }

            /// The target and all other parameters, in the order of [`Fault::parameters_mut`].
            #[doc(hidden)]
            pub const fn parameters(self) -> &'static [(ParameterType, ParameterSpec)] {
                match self {
                    $(FaultKind::$Kind => const {
                        &[$((ParameterType::Who, $target),)? $((ParameterType::$Type, $spec),)*]
                    },)+
                }
            }

            /// The fault's table as messages name it.
            #[doc(hidden)]
            pub const fn table_name(self) -> &'static str {
                match self { $(FaultKind::$Kind => concat!($word, " = { … }"),)+ }
            }

            /// A fault of this kind whose parameters have yet to be filled in.
            pub fn blank<Who: Default, Time: Default, Offset: Default>(self) -> Fault<Who, Time, Offset> {
                match self {
                    $(FaultKind::$Kind => Fault::$Kind {
                        $($who: Who::default(),)? $($field: Default::default(),)*
                    },)+
                }
            }
        }

        impl<Who, Time, Offset> Fault<Who, Time, Offset> {
            pub const fn kind(&self) -> FaultKind {
                match self { $(Fault::$Kind { .. } => FaultKind::$Kind,)+ }
            }

            /// The fault's target; `None` if the fault affects a single message.
            pub fn target(&self) -> Option<&Who> {
                match self { $(Fault::$Kind { $($who,)? .. } => None $(.or(Some($who)))?,)+ }
            }

            /// The machine at the other end of the affected link, if the fault names one.
            pub fn peer(&self) -> Option<&Who> {
                match self { $(Fault::$Kind { $($field,)* .. } => None $(.or(peer!($Type, $field)))*,)+ }
            }

            /// The target and all other parameters, each with its key in scenario files.
            pub fn parameters_mut(&mut self) -> Vec<(&'static str, FaultParameter<'_, Who, Time, Offset>)> {
                match self {
                    $(Fault::$Kind { $($who,)? $($field,)* } => vec![
                        $(("who", FaultParameter::Who($who)),)?
                        $(($spec.key, FaultParameter::$Type($field)),)*
                    ],)+
                }
            }

            /// Turns the fault of a scenario file into the fault of a plan.
            pub fn draw(&self, from: &impl DrawParameters<Who, Time, Offset>) -> Fault {
                match self {
                    $(Fault::$Kind { $($who,)? $($field,)* } => Fault::$Kind {
                        $($who: from.target($who),)?
                        $($field: draw!($Type, from, $spec.key, $field),)*
                    },)+
                }
            }
        }
    };
}

/// Declares the patterns that let a `match` treat all operations alike, and still be exhaustive.
macro_rules! operation_patterns {
    ($(operation $Kind:ident)+) => {
        /// A pattern for the [`FaultKind`] of any operation.
        #[doc(hidden)]
        #[macro_export]
        macro_rules! any_operation_kind {
            () => { $($crate::FaultKind::$Kind)|+ };
        }

        /// A pattern for any [`Fault`] that is an operation.
        #[doc(hidden)]
        #[macro_export]
        macro_rules! any_operation {
            () => { $($crate::Fault::$Kind { .. })|+ };
        }

        impl FaultKind {
            /// Whether operators do this on purpose.
            pub const fn is_operation(self) -> bool {
                matches!(self, $(FaultKind::$Kind)|+)
            }
        }
    };
}

macro_rules! peer {
    (Split, $value:ident) => {
        if let Split::Between(peer) = $value { Some(peer) } else { None }
    };
    ($Other:ident, $value:ident) => {{
        let _ = $value;
        None
    }};
}

/// Draws one parameter. Parameters that cannot be random are copied.
macro_rules! draw {
    (Time, $from:ident, $key:expr, $value:ident) => {
        $from.time($key, $value)
    };
    (OptionalTime, $from:ident, $key:expr, $value:ident) => {
        $value.as_ref().map(|time| $from.time($key, time))
    };
    (Offset, $from:ident, $key:expr, $value:ident) => {
        $from.offset($key, $value)
    };
    (Split, $from:ident, $key:expr, $value:ident) => {
        $from.split($value)
    };
    (PacketFault, $from:ident, $key:expr, $value:ident) => {
        match $value {
            PacketFault::Delay(time) => PacketFault::Delay($from.time($key, time)),
            PacketFault::Lose => PacketFault::Lose,
            PacketFault::Duplicate => PacketFault::Duplicate,
        }
    };
    ($Fixed:ident, $from:ident, $key:expr, $value:ident) => {
        $value.to_owned()
    };
}
