//! Checks `commit`: when the owners of a variant commit their writes.

use crate::section::Section;
use crate::variants::place;
use crate::{Diagnostics, Variant};

/// Reports variants that use a transaction over datagrams. A transaction needs a connection.
pub(crate) fn check_transport(
    top: &Section<'_>,
    variants: &[Variant],
    datagrams: bool,
    errors: &mut Diagnostics,
) {
    for variant in variants.iter().filter(|variant| datagrams && variant.commit.is_transaction()) {
        let message = format!("the transactions of `{}` need a stream to the resource", variant.name);
        let label = "a transaction lives on a connection, and datagrams have none";
        let help = "take `transport = \"datagram\"` away, or write `commit = \"at-once\"`";
        errors.add("needs-stream", place(top, &variant.name, "commit").unwrap_or(0..0), message, label, help);
    }
}
