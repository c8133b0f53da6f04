//! Limits the capabilities of a connection to those that a session can follow, and reads and rewrites the login.

use super::packet::{Fields, HEADER, encode};
use crate::Login;

const CONNECT_WITH_DB: u32 = 1 << 3;
pub(super) const SSL: u32 = 1 << 11;
const PLUGIN_AUTH: u32 = 1 << 19;
const LONG_AUTH_DATA: u32 = 1 << 21;
pub(super) const DEPRECATE_EOF: u32 = 1 << 24;

/// Compression with zlib, optional metadata, compression with zstd, query attributes and progress reports.
const NOT_FOLLOWED: u32 = 1 << 5 | 1 << 25 | 1 << 26 | 1 << 27 | 1 << 29;

/// The length of the packet that asks for TLS. A handshake response begins with the same fields.
pub(super) const TLS_REQUEST_LENGTH: usize = HEADER + 32;

/// Returns the capabilities in the server's greeting, and their offset in the packet.
pub(super) fn offered(packet: &[u8]) -> Option<(u32, usize)> {
    let [10, rest @ ..] = packet.get(HEADER..)? else { return None };
    // The version, the connection's id and the first part of the challenge come first.
    let start = rest.iter().position(|byte| *byte == 0)? + 14;
    let fields = rest.get(start..start + 7)?;
    Some((u32::from_le_bytes([fields[0], fields[1], fields[5], fields[6]]), HEADER + 1 + start))
}

/// Rewrites the server's greeting, and returns the capabilities that it offers now.
pub(super) fn limit_greeting(packet: &mut [u8], offers_tls: bool) -> Option<u32> {
    let (offered, start) = offered(packet)?;
    let fields = packet.get_mut(start..start + 18)?;
    let limited = offered & !(NOT_FOLLOWED | SSL) | if offers_tls { SSL } else { 0 };
    [fields[0], fields[1], fields[5], fields[6]] = limited.to_le_bytes();
    // MariaDB's extended capabilities, such as bulk operations and cached metadata.
    fields[14..].fill(0);
    Some(limited)
}

/// Rewrites the program's response for a server without TLS, and returns the capabilities that it asked for.
pub(super) fn limit_response(packet: &mut [u8]) -> Option<u32> {
    let fields = packet.get_mut(HEADER..TLS_REQUEST_LENGTH)?;
    let wanted = Fields(fields).int(4)? as u32;
    fields[..4].copy_from_slice(&(wanted & !(NOT_FOLLOWED | SSL)).to_le_bytes());
    fields[28..].fill(0);
    Some(wanted)
}

/// Reads the login from a handshake response or `COM_CHANGE_USER`. `fields` begins with the user.
pub(super) fn login(mut fields: Fields, capabilities: Option<u32>) -> Option<Login> {
    let user = fields.text()?;
    let is_long = capabilities.is_some_and(|capabilities| capabilities & LONG_AUTH_DATA != 0);
    let length = if is_long { fields.count()? } else { fields.int(1)? };
    fields.take(length.try_into().ok()?)?;
    let has_database = capabilities.is_none_or(|capabilities| capabilities & CONNECT_WITH_DB != 0);
    Some(Login { user, database: fields.text().filter(|_| has_database).unwrap_or_default() })
}

/// Rewrites a handshake response or `COM_CHANGE_USER` for `root` without a password, so that any login succeeds. Returns
/// `None` if the packet is malformed.
pub(super) fn as_root(packet: &[u8], capabilities: u32, changes_user: bool) -> Option<Vec<u8>> {
    let (head, rest) = packet.split_at_checked(if changes_user { HEADER + 1 } else { TLS_REQUEST_LENGTH })?;
    let mut fields = Fields(rest);
    fields.text()?;
    let length =
        if capabilities & LONG_AUTH_DATA != 0 && !changes_user { fields.count()? } else { fields.int(1)? };
    fields.take(length.try_into().ok()?)?;
    let after_password = fields.0;
    if changes_user || capabilities & CONNECT_WITH_DB != 0 {
        fields.text();
    }
    if changes_user {
        // The character set.
        fields.take(2);
    }
    let kept = &after_password[..after_password.len() - fields.0.len()];
    let has_plugin = capabilities & PLUGIN_AUTH != 0 && fields.text().is_some();
    let plugin: &[u8] = if has_plugin { b"mysql_native_password\0" } else { b"" };
    Some(encode(head[3], &[&head[HEADER..], b"root\0\0", kept, plugin, fields.0].concat()))
}
