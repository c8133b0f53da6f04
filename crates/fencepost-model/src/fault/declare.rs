//! The macro behind the list of faults in `kinds.rs`.

/// Declares [`Fault`](super::Fault) and [`FaultKind`](super::FaultKind). The type of each field must have
/// the name of a variant of [`FaultParameter`](super::FaultParameter). A field's key in scenario files is its
/// name, unless `as "key"` follows.
macro_rules! faults {
    ($(
        $(#[doc = $about:literal])+
        $Kind:ident = $word:literal $(at $who:ident)? {
            $($(#[$meta:meta])* $field:ident: $Type:ident $(<$Of:ident>)? $(as $key:literal)?),* $(,)?
        }
        $($fact:ident: $value:expr),+;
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

        impl FaultKind {
            pub const fn facts(self) -> FaultFacts {
                match self { $(FaultKind::$Kind => FaultFacts { $($fact: $value),+ },)+ }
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
                        $((key!($field $($key)?), FaultParameter::$Type($field)),)*
                    ],)+
                }
            }

            /// Turns the fault of a scenario file into the fault of a plan.
            pub fn draw(&self, from: &impl DrawParameters<Who, Time, Offset>) -> Fault {
                match self {
                    $(Fault::$Kind { $($who,)? $($field,)* } => Fault::$Kind {
                        $($who: from.target($who),)?
                        $($field: draw!($Type, from, key!($field $($key)?), $field),)*
                    },)+
                }
            }
        }
    };
}

macro_rules! key {
    ($field:ident) => {
        stringify!($field)
    };
    ($field:ident $key:literal) => {
        $key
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
