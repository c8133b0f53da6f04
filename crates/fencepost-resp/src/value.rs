//! The types of values that a key can have.

use super::number::parse_integer;
use super::reply::Bytes;
use super::sorted_set::SortedSet;
use indexmap::IndexMap;
use std::collections::{BTreeSet, VecDeque};
use std::iter::once;

#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    String(Text),
    List(List),
    Set(Set),
    SortedSet(SortedSet),
    Hash(Hash),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Text(pub Bytes);
pub type List = VecDeque<Bytes>;
pub type Set = BTreeSet<Bytes>;
/// Fields in the order in which they were added. Redis keeps this order too, as long as a hash is
/// small.
pub type Hash = IndexMap<Bytes, Bytes>;

/// A Redis data type, such as string, list or hash.
pub trait ValueType: Default + Into<Value> {
    /// The value, if it is of this type.
    fn of(value: &Value) -> Option<&Self>;
    /// The value, if it is of this type.
    fn of_mut(value: &mut Value) -> Option<&mut Self>;
    /// Whether the key is to be removed: true for an empty collection, never for a string.
    fn is_empty_collection(&self) -> bool;
}

macro_rules! kinds {
    ($($kind:ident: $variant:ident, $spent:expr;)*) => {$(
        impl From<$kind> for Value {
            fn from(value: $kind) -> Value {
                Value::$variant(value)
            }
        }
        impl ValueType for $kind {
            fn of(value: &Value) -> Option<&$kind> {
                if let Value::$variant(value) = value { Some(value) } else { None }
            }
            fn of_mut(value: &mut Value) -> Option<&mut $kind> {
                if let Value::$variant(value) = value { Some(value) } else { None }
            }
            fn is_empty_collection(&self) -> bool {
                $spent(self)
            }
        }
    )*};
}
kinds! {
    Text: String, |_| false;
    List: List, VecDeque::is_empty;
    Set: Set, BTreeSet::is_empty;
    SortedSet: SortedSet, SortedSet::is_empty;
    Hash: Hash, IndexMap::is_empty;
}

impl Value {
    /// The name of the type, as `TYPE` returns it.
    pub fn type_name(&self) -> &'static str {
        match self {
            Value::String(_) => "string",
            Value::List(_) => "list",
            Value::Set(_) => "set",
            Value::SortedSet(_) => "zset",
            Value::Hash(_) => "hash",
        }
    }

    /// The type and the content as strings, from which [`Value::of_strings`] restores the value.
    pub fn to_strings(&self) -> Vec<Bytes> {
        let content: Vec<Bytes> = match self {
            Value::String(text) => vec![text.0.clone()],
            Value::List(items) => items.iter().cloned().collect(),
            Value::Set(members) => members.iter().cloned().collect(),
            Value::SortedSet(set) => {
                let pairs = set.members().iter();
                pairs.flat_map(|(score, member)| [member.clone(), score.to_le_bytes().to_vec()]).collect()
            }
            Value::Hash(fields) => fields.iter().flat_map(|(name, it)| [name.clone(), it.clone()]).collect(),
        };
        once(self.type_name().as_bytes().to_vec()).chain(content).collect()
    }

    /// Restores a value from the output of `to_strings`. `None` if the input is malformed.
    pub fn of_strings<'a>(mut strings: impl Iterator<Item = &'a [u8]>) -> Option<Value> {
        let type_name = strings.next()?;
        let content: Vec<Bytes> = strings.map(<[u8]>::to_vec).collect();
        let pairs = || content.as_chunks().0.iter().map(|[name, value]| (name.clone(), value.clone()));
        Some(match type_name {
            b"string" => Value::String(Text(content.into_iter().next()?)),
            b"list" => Value::List(content.into()),
            b"set" => Value::Set(content.into_iter().collect()),
            b"zset" => {
                let score = |bytes: Bytes| Some(f64::from_le_bytes(bytes.try_into().ok()?));
                let members = pairs().map(|(member, bytes)| Some((member, score(bytes)?)));
                Value::SortedSet(members.collect::<Option<SortedSet>>()?)
            }
            b"hash" => Value::Hash(pairs().collect()),
            _ => return None,
        })
    }
}

/// The members of a set. If all of them are whole numbers, they are in numerical order, as in Redis
/// for a small set.
pub fn members(set: &Set) -> Vec<Bytes> {
    let mut members: Vec<Bytes> = set.iter().cloned().collect();
    if set.iter().all(|member| parse_integer(member).is_some()) {
        members.sort_by_key(|member| parse_integer(member));
    }
    members
}
