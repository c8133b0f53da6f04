//! Finds a record inside the message of another.

use super::entry::Roles;
use super::fields::{Field, Scanned, scan};
use super::names::Role;
use super::sentence::mentions_lock;
use crate::read::ReadError;
use crate::read::options::ReadOptions;

/// Finds the field that holds a whole record, and returns it with that record's fields. Fails if there are several.
pub(super) fn wrapped_record<'a>(
    line: u64,
    fields: &'a [Field<'a>],
    roles: &Roles<'a>,
    options: &ReadOptions,
) -> Result<Option<(&'a Field<'a>, Scanned<'a>)>, ReadError> {
    let mut records = fields.iter().filter(|field| field.value.contains(['{', '='])).filter_map(|message| {
        let inner = scan(&message.value);
        let inner_roles = Roles::of(line, &inner.fields, options);
        let is_message = roles.messages().any(|it| std::ptr::eq(it, message));
        let is_wrapped = [Role::Op, Role::Who, Role::Message].into_iter().any(|role| inner_roles.has(role))
            || !inner.fields.is_empty() && inner.damage.is_none() && mentions_lock(&message.value);
        let is_record =
            inner.rest.is_empty() && (is_message && is_wrapped || inner_roles.has_named(Role::Op));
        is_record.then_some((message, inner))
    });
    let Some(first) = records.next() else { return Ok(None) };
    match records.any(|(other, _)| other.name == first.0.name) {
        true => Err(super::texts::several_messages(line)),
        false => Ok(Some(first)),
    }
}

/// Joins a record with the fields of the line whose message it is. The inner fields count first.
pub(super) fn unwrapped<'a>(
    mut inner: Scanned<'a>,
    outer: &[Field<'a>],
    message: &Field<'_>,
    options: &ReadOptions,
) -> Scanned<'a> {
    inner.fields.iter_mut().for_each(|field| field.scope += 1);
    inner.elements.iter_mut().for_each(|element| element.scope += 1);
    let is_around = |field: &&Field<'_>| {
        let is_process = || matches!(Role::of(&field.name, options), Some((Role::Process, _)));
        !std::ptr::eq(*field, message) && ([0, message.scope].contains(&field.scope) || is_process())
    };
    inner.fields.extend(outer.iter().filter(is_around).map(|field| Field { scope: 0, ..field.clone() }));
    inner
}
