//! Splits a JSON value with lists of records, as exports and OpenTelemetry have them, into these records.

use super::fields::{Field, Scanned};
use super::names::{Op, Role};
use super::sentence::mentions_lock;
use crate::read::options::ReadOptions;

/// An element of a list, or the value around all lists.
pub(super) struct Part<'a> {
    /// The position in the text at which it begins.
    pub start: usize,
    /// Its text, unless it contains further parts.
    pub text: Option<&'a str>,
    /// Its own fields, and for a record those of the objects around it too.
    pub fields: Vec<Field<'a>>,
    /// Whether it has an op or a message.
    pub is_record: bool,
}

/// Returns all parts in the order of the text; `None` if no element may be an event.
pub(super) fn split<'a>(
    text: &'a str,
    scanned: &Scanned<'a>,
    options: &ReadOptions,
) -> Option<Vec<Part<'a>>> {
    let Scanned { fields, elements, .. } = scanned;
    let root = elements.len();
    let (mut owners, mut parents) = (vec![root; fields.len()], vec![root; root]);
    let mut without_parent: Vec<usize> = Vec::new();
    for (index, element) in elements.iter().enumerate() {
        owners[element.fields.clone()].iter_mut().filter(|it| **it == root).for_each(|it| *it = index);
        while let Some(child) = without_parent.pop_if(|it| elements[*it].bytes.start > element.bytes.start) {
            parents[child] = index;
        }
        without_parent.push(index);
    }
    let mut own = vec![Vec::new(); root + 1];
    let mut has_event = false;
    for (field, owner) in fields.iter().zip(owners) {
        let name =
            field.name.rsplit_once("[].").map_or(field.name.clone(), |(_, name)| name.to_owned().into());
        let role = Role::of(&name, options).map(|(role, _)| role);
        let is_direct = elements.get(owner).is_some_and(|element| element.scope == field.scope);
        has_event |= owner != root
            && match role {
                Some(Role::Op | Role::Message) if Op::of(&field.value, options).is_some() => true,
                Some(Role::Op | Role::Message) => {
                    mentions_lock(&field.value)
                        || field.value.contains(['{', '='])
                        || !options.patterns.is_empty()
                }
                _ => false,
            };
        own[owner].push((
            role,
            Field { name, value: field.value.clone(), scope: if is_direct { 0 } else { field.scope } },
        ));
    }
    if !has_event {
        return None;
    }
    let is_content = |role: &Option<Role>| matches!(role, Some(Role::Op | Role::Message));
    let part = |index: usize| {
        let mut fields = own[index].clone();
        let is_record = fields.iter().any(|(role, _)| is_content(role));
        for outer in std::iter::successors(parents.get(index), |it| parents.get(**it)).filter(|_| is_record) {
            let is_new = |role: &Option<Role>| {
                !is_content(role) && (*role == Some(Role::Process) || fields.iter().all(|it| it.0 != *role))
            };
            let inherited: Vec<_> =
                own[*outer].iter().filter(|it| it.0.is_some() && is_new(&it.0)).cloned().collect();
            fields.extend(inherited);
        }
        let bytes = elements.get(index).map(|element| element.bytes.clone());
        let is_leaf = index.checked_sub(1).is_none_or(|before| parents[before] != index);
        Part {
            start: bytes.as_ref().map_or(0, |bytes| bytes.start),
            text: bytes.filter(|_| is_leaf).map(|bytes| &text[bytes]),
            fields: fields.into_iter().map(|(_, field)| field).collect(),
            is_record,
        }
    };
    let mut parts: Vec<_> = (0..=root).map(part).collect();
    parts.sort_by_key(|part| part.start);
    Some(parts)
}
