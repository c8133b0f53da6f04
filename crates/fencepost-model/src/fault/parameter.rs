//! The types of a fault's parameters. Code that reads, writes, describes or shrinks faults handles each of
//! these types once, and so works for every kind of fault.

use super::{Direction, Fault, PacketFault, Split, Target};
use crate::{SettingValue, Span};

pub(super) type OptionalTime<Time> = Option<Time>;
pub(super) type Ppm = i32;
pub(super) type Rate = u32;
pub(super) type Flag = bool;
pub(super) type MessageKind = String;
pub(super) type Nth = u32;
pub(super) type ClientName = Option<String>;
pub(super) type Name = Option<String>;
pub(super) type Machines = Vec<String>;
pub(super) type Overrides = Vec<(String, SettingValue)>;

/// A mutable reference to one parameter of a fault.
pub enum FaultParameter<'a, Who = Target, Time = Span, Offset = i64> {
    Who(&'a mut Who),
    Time(&'a mut Time),
    OptionalTime(&'a mut Option<Time>),
    /// A change of a wall clock in nanoseconds; positive is forward.
    Offset(&'a mut Offset),
    /// The error of a clock's rate in parts per million; positive is fast.
    Ppm(&'a mut Ppm),
    /// A share of all datagrams, in millionths.
    Rate(&'a mut Rate),
    Flag(&'a mut Flag),
    Direction(&'a mut Direction),
    Split(&'a mut Split<Who>),
    /// The kind of message, such as `acquire-reply` or `write`.
    MessageKind(&'a mut MessageKind),
    /// The position of the affected message among those of its kind, counting from 1.
    Nth(&'a mut Nth),
    /// The name of a client; `None` for any.
    ClientName(&'a mut ClientName),
    PacketFault(&'a mut PacketFault<Time>),
    /// A name that the user chooses; `None` for the default.
    Name(&'a mut Name),
    /// The names of servers; empty for all.
    Machines(&'a mut Machines),
    /// Settings that replace those of the variant.
    Overrides(&'a mut Overrides),
}

/// Draws concrete values for the random parameters of a fault. `key` names the parameter in the scenario
/// file.
pub trait DrawParameters<Who, Time, Offset> {
    fn target(&self, who: &Who) -> Target;
    fn split(&self, split: &Split<Who>) -> Split;
    fn time(&self, key: &str, time: &Time) -> Span;
    fn offset(&self, key: &str, offset: &Offset) -> i64;
}

impl<'a> FaultParameter<'a> {
    /// The duration in this parameter, if it has one.
    pub fn time(self) -> Option<&'a mut Span> {
        match self {
            Self::Time(time)
            | Self::OptionalTime(Some(time))
            | Self::PacketFault(PacketFault::Delay(time)) => Some(time),
            _ => None,
        }
    }

    /// The names of processes and owners in this parameter.
    pub(super) fn names(self) -> Vec<&'a mut String> {
        match self {
            Self::Who(who) | Self::Split(Split::Between(who)) => who.names_mut(),
            Self::ClientName(Some(name)) => vec![name],
            Self::Machines(names) => names.iter_mut().collect(),
            _ => Vec::new(),
        }
    }

    /// The parameter's absolute value, in nanoseconds or parts per million. `None` unless it is a duration, a
    /// clock offset or a rate.
    pub fn amount(self) -> Option<u64> {
        match self {
            Self::Offset(by) => Some(by.unsigned_abs()),
            Self::Ppm(ppm) => Some(ppm.unsigned_abs().into()),
            Self::Rate(rate) => Some((*rate).into()),
            other => other.time().map(|time| time.0),
        }
    }

    /// Sets the absolute value of a duration, clock offset or rate, and keeps its sign. Other parameters are
    /// left unchanged.
    pub fn set_amount(self, amount: u64) {
        match self {
            Self::Offset(by) => *by = amount as i64 * by.signum(),
            Self::Ppm(ppm) => *ppm = amount as i32 * ppm.signum(),
            Self::Rate(rate) => *rate = amount as u32,
            other => other.time().into_iter().for_each(|time| time.0 = amount),
        }
    }
}

impl Fault {
    /// Whether the system under test lacks a machine that the fault names, so that it never fires.
    pub fn lacks_target(&self) -> bool {
        self.target().into_iter().chain(self.peer()).any(|target| matches!(target, Target::Lacking(_)))
    }

    /// The parameter with this key in scenario files, if the fault has it.
    pub fn parameter_mut(&mut self, key: &str) -> Option<FaultParameter<'_>> {
        self.parameters_mut().into_iter().find_map(|(known, parameter)| (known == key).then_some(parameter))
    }

    /// The parameter that makes the fault worse as it grows, if there is one.
    pub fn size_mut(&mut self) -> Option<FaultParameter<'_>> {
        self.parameter_mut(self.facts().size?)
    }
}
