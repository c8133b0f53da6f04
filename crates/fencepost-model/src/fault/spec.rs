//! The way in which scenario files write the parameters of faults.

use crate::Span;

#[derive(Clone, Copy)]
pub struct ParameterSpec {
    pub key: &'static str,
    pub about: &'static str,
    /// The default as text for people; `None` if the key is required. The default of a target is its word in files.
    pub default: Option<&'static str>,
    /// The shortest time that the key accepts, if it takes one.
    pub least: Span,
}

/// A variant of [`FaultParameter`](super::FaultParameter), without its value.
#[derive(Clone, Copy)]
pub enum ParameterType {
    Who,
    Time,
    OptionalTime,
    Offset,
    Ppm,
    Rate,
    Flag,
    Direction,
    Split,
    MessageKind,
    Nth,
    ClientName,
    PacketFault,
    Name,
    Machines,
    Overrides,
}

pub(super) const fn required(key: &'static str, about: &'static str) -> ParameterSpec {
    ParameterSpec { key, about, default: None, least: Span::ZERO }
}

pub(super) const fn optional(key: &'static str, default: &'static str, about: &'static str) -> ParameterSpec {
    ParameterSpec { default: Some(default), ..required(key, about) }
}

impl ParameterSpec {
    pub(super) const fn at_least(self, least: Span) -> ParameterSpec {
        ParameterSpec { least, ..self }
    }
}
