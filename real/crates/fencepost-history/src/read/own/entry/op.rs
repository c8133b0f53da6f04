//! Finds the field that gives the op of a line.

use super::{Meaning, Roles, outcome};
use crate::read::ReadError;
use crate::read::notes::shortened;
use crate::read::own::fields::Field;
use crate::read::own::names::{Letters, Match, Op, Role};

impl<'a> Roles<'a> {
    /// Finds the field whose value is an op. Its match is `None` if it is the line's message.
    #[expect(clippy::type_complexity, reason = "the one caller takes it apart at once")]
    pub(super) fn op(&self) -> Result<Option<(Option<Op>, Option<Match>, &'a Field<'a>)>, ReadError> {
        let with_op =
            |(sure, field): (Match, &'a Field<'a>)| Some((Op::of(&field.value, self.options)?, sure, field));
        let mut ops = self.all(Role::Op).filter_map(with_op);
        let Some(mut best) = ops.next() else {
            let message = self.all(Role::Message).filter(|_| !self.has_named(Role::Op)).find_map(with_op);
            return Ok(message
                .map(|(op, _, field)| (op, None, field))
                .or_else(|| self.op_with_outcome())
                .or_else(|| self.failed_op()));
        };
        for other in ops {
            if other.1 == best.1 {
                let help = "give one event in each line, or in each element of a list";
                return Err(self.refuse("it has several ops".to_owned(), help));
            }
            best = if other.1 < best.1 { other } else { best };
        }
        Ok(Some((best.0, Some(best.1), best.2)))
    }

    /// Reads `event=acquire success=true`.
    fn op_with_outcome(&self) -> Option<(Option<Op>, Option<Match>, &'a Field<'a>)> {
        self.all(Role::Op).filter(|_| self.has_outcome()).find_map(|(sure, field)| {
            let letters = Letters::of(&field.value);
            let op = match letters.bytes().strip_prefix(b"lock").unwrap_or(letters.bytes()) {
                b"acquire" | b"acquirelock" | b"trylock" | b"" if !letters.bytes().is_empty() => Op::Acquired,
                b"release" | b"releaselock" | b"unlock" => Op::Released,
                b"extend" | b"renew" => Op::Extended,
                _ => return None,
            };
            Some((Some(op), Some(sure), field))
        })
    }

    /// Reads `event=lock_busy lock=orders`.
    fn failed_op(&self) -> Option<(Option<Op>, Option<Match>, &'a Field<'a>)> {
        let has_failed =
            |value: &str| value.rsplit(['_', '-', '.']).take(2).any(|it| outcome(it) == Some(false));
        let mut ops = self.all(Role::Op).filter(|(sure, _)| *sure == Match::Alias && self.has(Role::Lock));
        let (sure, field) = ops.find(|(_, it)| !it.value.contains(' ') && has_failed(&it.value))?;
        Some((Some(Op::Refused), Some(sure), field))
    }

    /// Reads a line in which neither a field nor a sentence gives an op.
    pub fn without_op(&self) -> Result<Meaning<'a>, ReadError> {
        let is_of_lock = self.has_named(Role::Who)
            || self.has_named(Role::Lock)
            || self.has(Role::Who) && self.has(Role::Lock)
            || self.has(Role::Process) && self.all(Role::Lock).any(|(sure, _)| sure < Match::Guess);
        // structlog calls the message of every line `event`.
        let is_word =
            |(sure, field): &(Match, &Field<'_>)| *sure < Match::Alias || !field.value.contains(' ');
        match self.all(Role::Op).filter(is_word).min_by_key(|(sure, _)| *sure) {
            Some((_, field)) if is_of_lock => {
                let word = shortened(&field.value);
                let message = format!(
                    "there is no op `{word}`: say what it means with --op OP=WORD, or --op skip=WORD"
                );
                Err(self.refuse(message, format!("one of {}", Op::NAMES)))
            }
            None if self.has_named(Role::Who) && !self.has(Role::Message) && !self.has(Role::Op) => {
                let help = "each event has `who` and `op`; --field op=NAME names another field, and --skip \
                            TEXT leaves lines out";
                Err(self.refuse("there is no `op`".to_owned(), help))
            }
            _ => Ok(Meaning::Other),
        }
    }
}
