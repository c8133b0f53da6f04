//! `CLIENT TRACKING` and related commands.

use crate::number::parse_integer;
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::server::{ClientId, RespServer};
use crate::tracking::{Tracker, TrackingMode};

pub fn track(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    let (mut redirect, mut skips_own, mut is_by_prefix) = (None, false, false);
    let (mut opts_in, mut opts_out, mut prefixes) = (false, false, Vec::new());
    let mut options = arguments[1..].iter();
    while let Some(option) = options.next() {
        match option.to_ascii_uppercase().as_slice() {
            b"REDIRECT" => redirect = Some(receiver(server, options.next().ok_or(Failure::SYNTAX)?)?),
            b"PREFIX" => prefixes.push(options.next().ok_or(Failure::SYNTAX)?.clone()),
            b"BCAST" => is_by_prefix = true,
            b"OPTIN" => opts_in = true,
            b"OPTOUT" => opts_out = true,
            b"NOLOOP" => skips_own = true,
            _ => return Err(Failure::SYNTAX),
        }
    }
    match arguments[0].to_ascii_uppercase().as_slice() {
        b"ON" => {}
        b"OFF" => {
            server.dataset.tracking.stop(connection);
            return Ok(RespReply::OK);
        }
        _ => return Err(Failure::SYNTAX),
    }
    let before = server.dataset.tracking.trackers.get(&connection).map(|tracker| tracker.mode.clone());
    if !is_by_prefix && !prefixes.is_empty() {
        return Err(Failure::new("ERR PREFIX option requires BCAST mode to be enabled"));
    }
    if before.as_ref().is_some_and(|mode| matches!(mode, TrackingMode::Prefixes(_)) != is_by_prefix) {
        return Err(Failure::new(
            "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it \
             with a different mode.",
        ));
    }
    let mode = match (is_by_prefix, opts_in, opts_out) {
        (true, false, false) => TrackingMode::Prefixes(all_prefixes(before.as_ref(), prefixes)?),
        (true, ..) => return Err(Failure::new("ERR OPTIN and OPTOUT are not compatible with BCAST")),
        (_, true, true) => return Err(Failure::new("ERR You can't specify both OPTIN mode and OPTOUT mode")),
        (_, true, _) => TrackingMode::OptIn,
        (_, _, true) => TrackingMode::OptOut,
        _ => TrackingMode::Read,
    };
    if before.is_some_and(|before| before != mode && [before, mode.clone()].iter().all(is_opt_in_or_out)) {
        return Err(Failure::new(
            "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it \
             with a different mode.",
        ));
    }
    let tracker = Tracker { mode, redirect, skips_own, has_caching_override: false };
    server.dataset.tracking.trackers.insert(connection, tracker);
    Ok(RespReply::OK)
}

fn is_opt_in_or_out(mode: &TrackingMode) -> bool {
    [TrackingMode::OptIn, TrackingMode::OptOut].contains(mode)
}

fn receiver(server: &RespServer, text: &[u8]) -> Result<ClientId, Failure> {
    let number = parse_integer(text).and_then(|number| u64::try_from(number).ok()).map(ClientId);
    let known = number.filter(|connection| server.is_open(*connection));
    known.ok_or(Failure::new("ERR The client ID you want redirect to does not exist"))
}

/// Adds new key prefixes to those that the client already tracks. Fails if two prefixes overlap. A client
/// without prefixes tracks all keys.
fn all_prefixes(before: Option<&TrackingMode>, new: Vec<Bytes>) -> Result<Vec<Bytes>, Failure> {
    let old = if let Some(TrackingMode::Prefixes(old)) = before { old.clone() } else { Vec::new() };
    let overlap = |one: &Bytes, other: &Bytes| one.starts_with(other) || other.starts_with(one);
    let refuse = |one: &Bytes, which: &str, other: &Bytes| {
        Failure::new(format!(
            "ERR Prefix '{}' overlaps with {which} prefix '{}'. Prefixes for a single client must not overlap.",
            String::from_utf8_lossy(one),
            String::from_utf8_lossy(other)
        ))
    };
    for (index, prefix) in new.iter().enumerate() {
        if let Some(other) = old.iter().find(|other| overlap(prefix, other)) {
            return Err(refuse(prefix, "an existing", other));
        }
        if let Some(other) = new[index + 1..].iter().find(|other| overlap(prefix, other)) {
            return Err(refuse(prefix, "another provided", other));
        }
    }
    let new = if new.is_empty() { vec![Bytes::new()] } else { new };
    Ok(old.into_iter().chain(new).collect())
}

/// `CLIENT CACHING`: opts the keys of the next command in or out of tracking.
pub fn cache_next(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    let Some(tracker) = server.dataset.tracking.trackers.get_mut(&connection) else {
        return Err(Failure::new(
            "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode \
             enabled",
        ));
    };
    let (mode, error) = match arguments[0].to_ascii_uppercase().as_slice() {
        b"YES" => (
            TrackingMode::OptIn,
            "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.",
        ),
        b"NO" => (
            TrackingMode::OptOut,
            "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.",
        ),
        _ => return Err(Failure::SYNTAX),
    };
    if tracker.mode != mode {
        return Err(Failure::new(error));
    }
    tracker.has_caching_override = true;
    Ok(RespReply::OK)
}

/// `CLIENT GETREDIR`: -1 without tracking, 0 if the messages go to the client itself.
pub fn redirection(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    let tracker = server.dataset.tracking.trackers.get(&connection);
    Ok(RespReply::Integer(tracker.map_or(-1, |tracker| tracker.redirect.map_or(0, |it| it.0 as i64))))
}

pub fn info(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    let redirect = redirection(server, connection, arguments)?;
    let (mut flags, mut prefixes) = (vec!["off"], Vec::new());
    if let Some(tracker) = server.dataset.tracking.trackers.get(&connection) {
        flags = vec!["on"];
        match &tracker.mode {
            TrackingMode::Read => {}
            TrackingMode::OptIn if tracker.has_caching_override => flags.extend(["optin", "caching-yes"]),
            TrackingMode::OptIn => flags.push("optin"),
            TrackingMode::OptOut if tracker.has_caching_override => flags.extend(["optout", "caching-no"]),
            TrackingMode::OptOut => flags.push("optout"),
            TrackingMode::Prefixes(all) => {
                flags.push("bcast");
                prefixes.clone_from(all);
            }
        }
        flags.extend(tracker.skips_own.then_some("noloop"));
    }
    let flags = flags.into_iter().map(RespReply::bulk).collect();
    Ok(RespReply::Map(vec![
        (RespReply::bulk("flags"), RespReply::Set(flags)),
        (RespReply::bulk("redirect"), redirect),
        (RespReply::bulk("prefixes"), RespReply::strings(prefixes)),
    ]))
}
