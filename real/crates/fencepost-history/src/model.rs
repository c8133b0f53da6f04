//! The kinds of lock, register and set that a history can be judged as.

use super::Action;
use std::fmt;
use std::num::NonZero;
use std::str::FromStr;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// A lock that anybody may release. Knossos calls it `Mutex`.
    Mutex,
    /// A lock that only its owner may release.
    OwnedMutex,
    /// A lock that only its owner may release, and that issues increasing fencing tokens.
    Fenced,
    /// A lock that its owner may acquire again, up to this depth.
    Reentrant(NonZero<u32>),
    ReentrantFenced(NonZero<u32>),
    /// A semaphore with this many permits, which only their holders may return.
    Semaphore(NonZero<u32>),
    /// A semaphore with this many permits, which anybody may return.
    OwnerlessSemaphore(NonZero<u32>),
    Rw,
    CasRegister,
    SetFull,
}

/// Default depth of a re-entrant lock, as in the tests of Hazelcast.
const DEPTH: NonZero<u32> = NonZero::new(2).unwrap();

impl Model {
    /// Every model as users write it, with its meaning.
    pub const WORDS: &[(&str, &str)] = &[
        ("mutex", "a lock that anybody may release"),
        ("owned-mutex", "a lock that only its owner may release"),
        ("fenced", "an owned mutex whose tokens grow"),
        ("reentrant[:DEPTH]", "a lock that its owner may take again (default depth: 2)"),
        ("reentrant-fenced[:DEPTH]", "a re-entrant lock with one growing token for each tenure"),
        ("semaphore:K", "K permits, which only their holders may return"),
        ("ownerless-semaphore:K", "K permits, which anybody may return"),
        ("rw", "shared by readers, or exclusive"),
        ("cas-register", "a register: read, write, compare and set"),
        ("set-full", "a set: add, read"),
    ];

    /// Whether this model allows the action. Observations by the service or the resource are always allowed.
    pub const fn has_call(self, action: Action) -> bool {
        match action {
            _ if action.is_observation() => true,
            Action::Read => matches!(self, Model::CasRegister | Model::SetFull),
            Action::Write | Action::Cas => matches!(self, Model::CasRegister),
            Action::Add => matches!(self, Model::SetFull),
            Action::AcquireShared => matches!(self, Model::Rw),
            Action::Acquire | Action::Release => !matches!(self, Model::CasRegister | Model::SetFull),
            _ => self.has_tenures(),
        }
    }

    /// Whether the model is a mutual-exclusion lock. Read-write locks count; semaphores do not.
    pub const fn is_exclusive(self) -> bool {
        matches!(self, Model::Mutex) || self.has_tenures()
    }

    /// Whether the model is a lock with an owner, who can extend or lose it.
    pub const fn has_tenures(self) -> bool {
        matches!(
            self,
            Model::OwnedMutex | Model::Fenced | Model::Reentrant(_) | Model::ReentrantFenced(_) | Model::Rw
        )
    }
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Model::Mutex => f.write_str("mutex"),
            Model::OwnedMutex => f.write_str("owned-mutex"),
            Model::Fenced => f.write_str("fenced"),
            Model::Reentrant(depth) => write!(f, "reentrant:{depth}"),
            Model::ReentrantFenced(depth) => write!(f, "reentrant-fenced:{depth}"),
            Model::Semaphore(permits) => write!(f, "semaphore:{permits}"),
            Model::OwnerlessSemaphore(permits) => write!(f, "ownerless-semaphore:{permits}"),
            Model::Rw => f.write_str("rw"),
            Model::CasRegister => f.write_str("cas-register"),
            Model::SetFull => f.write_str("set-full"),
        }
    }
}

impl FromStr for Model {
    type Err = String;

    /// Parses a model such as `fenced` or `semaphore:3`.
    fn from_str(text: &str) -> Result<Model, String> {
        let (word, number) = match text.split_once(':') {
            Some((word, number)) => (word, Some(number)),
            None => (text, None),
        };
        let number = match number.map(str::parse::<NonZero<u32>>) {
            None => None,
            Some(Ok(number)) => Some(number),
            Some(Err(_)) => return Err(format!("`{text}` needs a number of at least 1 after the colon")),
        };
        match (word, number) {
            ("mutex", None) => Ok(Model::Mutex),
            ("owned-mutex", None) => Ok(Model::OwnedMutex),
            ("fenced", None) => Ok(Model::Fenced),
            ("reentrant", depth) => Ok(Model::Reentrant(depth.unwrap_or(DEPTH))),
            ("reentrant-fenced", depth) => Ok(Model::ReentrantFenced(depth.unwrap_or(DEPTH))),
            ("semaphore", Some(permits)) => Ok(Model::Semaphore(permits)),
            ("ownerless-semaphore", Some(permits)) => Ok(Model::OwnerlessSemaphore(permits)),
            ("semaphore" | "ownerless-semaphore", None) => {
                Err(format!("say how many permits there are, such as `{word}:3`"))
            }
            ("rw", None) => Ok(Model::Rw),
            ("cas-register", None) => Ok(Model::CasRegister),
            ("set-full", None) => Ok(Model::SetFull),
            _ => {
                let words: Vec<&str> = Model::WORDS.iter().map(|(word, _)| *word).collect();
                Err(format!("there is no model `{text}`; there are {}", words.join(", ")))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_model_reads_what_it_prints() {
        for text in ["mutex", "fenced", "reentrant:3", "reentrant-fenced:2", "semaphore:4", "rw", "set-full"]
        {
            assert_eq!(text.parse::<Model>().unwrap().to_string(), text);
        }
        assert_eq!("reentrant".parse(), Ok(Model::Reentrant(DEPTH)));
    }

    #[test]
    fn what_is_no_model_is_refused_with_advice() {
        for (text, part) in [("lock", "fenced"), ("semaphore", "semaphore:3"), ("semaphore:0", "at least 1")]
        {
            assert!(text.parse::<Model>().unwrap_err().contains(part), "{text}");
        }
        assert!("mutex:3".parse::<Model>().is_err());
    }
}
