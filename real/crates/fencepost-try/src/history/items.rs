//! Names the item of the outcome that a call, a change or a step belongs to.

use crate::record::Step;
use fencepost_findings::facts::{Item, ItemKind};
use fencepost_wire::{Call, Change, shape};
use std::collections::BTreeSet;

/// The name of the item with the lines of `--effect`.
pub const LINES: &str = "printed lines";
/// The name of the item with all mails.
pub const MAIL: &str = "mail";
/// The name under which a database reports new and altered tables.
pub const SCHEMA: &str = "schema";

/// The item that a call belongs to, such as `POST api.example.com/charges/?`.
pub fn call_item(call: &Call) -> Item {
    ItemKind::Calls.named(match call.method.as_str() {
        "MAIL" => MAIL.to_owned(),
        method => {
            format!("{method} {}{}", call.host, shape(call.target.split('?').next().unwrap_or_default()))
        }
    })
}

/// Whether the outside has done what a call asks for, or may have.
pub fn is_made(call: &Call) -> bool {
    !matches!(call.status, Some(400..500))
}

pub fn changed_item(change: &Change) -> Item {
    if change.is_key {
        ItemKind::Keys.named(shape(&change.object))
    } else {
        ItemKind::Table.named(&change.object)
    }
}

/// The tables and shapes of keys that a step names.
pub fn named_items(step: &Step) -> BTreeSet<Item> {
    match step.keys.is_empty() {
        true => step.statement.objects.iter().map(|name| ItemKind::Table.named(name)).collect(),
        false => step.keys.iter().map(|key| ItemKind::Keys.named(shape(&key.name))).collect(),
    }
}
