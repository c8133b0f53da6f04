//! Saves, compares and restores all keys of a Redis server.

use super::client::{Pipeline, Reply};
use super::tracking::{self, Listener};
use crate::{Change, Contents, Login, Row, Transport};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::io;

const MAX_KEYS: usize = 1_000_000;
/// The most keys, and the most bytes of data, of a server that is read as a whole.
const MAX_READ_KEYS: usize = 500;
const MAX_READ_BYTES: u64 = 4 << 20;
/// The keys that are copied in one step. A parsed key takes about ten times the memory of the command that creates it.
const KEYS_PER_BATCH: usize = 5_000;

/// The data of a server that is compatible with Redis 7. A run may change up to 1,000,000 keys.
#[derive(Debug, Default)]
pub struct RedisContents {
    connection: Option<usize>,
    saved: Snapshot,
    /// The saved result of [`RedisContents::settings`].
    settings: Vec<Reply>,
    /// `None` if `saved` has all keys.
    large: Option<Large>,
}

/// The state for a server of which only the changed keys are read.
#[derive(Debug)]
struct Large {
    /// The connection to a second server that has the saved data.
    copy: usize,
    listener: Listener,
    /// The names of the keys that are compared, in all databases.
    names: BTreeSet<Vec<u8>>,
    sizes: Sizes,
    /// The milliseconds by which restores have moved the expiries, and the saved keys that still have their first ones.
    elapsed: i64,
    unshifted: Vec<Key>,
}

/// The size of each database that has keys.
type Sizes = BTreeMap<u32, Size>;

#[derive(Debug, PartialEq, Eq)]
struct Size {
    keys: usize,
    all_expire: bool,
}

/// The name of a key and the number of its database.
type Key = (Vec<u8>, u32);

#[derive(Debug, Default)]
struct Snapshot {
    /// The server's time, in milliseconds.
    now: i64,
    sizes: Sizes,
    entries: BTreeMap<Key, Entry>,
}

/// Keys whose values have not been read yet.
struct KeyList {
    /// The server's time, in milliseconds.
    now: i64,
    sizes: Sizes,
    keys: Vec<Key>,
    /// Whether a field of any hash expires.
    has_field_deadlines: bool,
}

#[derive(Debug, PartialEq, Eq)]
struct Entry {
    /// The answer to `TYPE`.
    kind: String,
    /// The time of expiry, in milliseconds; `None` if the key does not expire.
    deadline: Option<i64>,
    /// The replies to the commands of [`reads`], with sets and hashes sorted.
    value: Vec<Reply>,
    /// The time of expiry of each field of a hash that has one.
    field_deadlines: BTreeMap<Vec<u8>, i64>,
}

/// The commands that read a value of this type, without the key. Only real servers have the types that need
/// `DUMP`.
fn reads(kind: &str) -> &'static [(&'static str, &'static str)] {
    match kind {
        "string" => &[("GET", "")],
        "hash" => &[("HGETALL", "")],
        "list" => &[("LRANGE", "0 -1")],
        "set" => &[("SMEMBERS", "")],
        "zset" => &[("ZRANGE", "0 -1 WITHSCORES")],
        "stream" => &[("DUMP", ""), ("XRANGE", "- +"), ("XINFO GROUPS", "")],
        _ => &[("DUMP", "")],
    }
}

/// The bytes as text, or as `\x` and hexadecimal digits if they are not UTF-8.
fn text(bytes: &[u8]) -> String {
    let hex = |_| bytes.iter().fold("\\x".to_owned(), |hex, byte| hex + &format!("{byte:02x}"));
    std::str::from_utf8(bytes).map_or_else(hex, String::from)
}

/// Converts a list of alternating names and values.
fn columns(list: &Reply) -> Row {
    let (pairs, _) = list.items().as_chunks();
    pairs.iter().map(|[name, value]| (text(name.bytes()), text(value.bytes()).into())).collect()
}

impl Entry {
    fn sort(&mut self) {
        match (self.kind.as_str(), &mut self.value[..]) {
            ("set", [Reply::List(members)]) => members.sort(),
            ("hash", [Reply::List(items)]) => {
                let mut pairs: Vec<&[Reply]> = items.chunks(2).collect();
                pairs.sort();
                *items = pairs.concat();
            }
            _ => {}
        }
    }

    fn row(&self) -> Row {
        let texts = |items: &[Reply]| items.iter().map(|item| text(item.bytes())).collect::<Value>();
        let first = &self.value[0];
        let value = match self.kind.as_str() {
            "hash" => {
                let expiring =
                    self.field_deadlines.keys().map(|field| (text(field) + " (expires)", true.into()));
                return columns(first).into_iter().chain(expiring).collect();
            }
            "list" | "set" => texts(first.items()),
            "zset" => first.items().chunks(2).map(texts).collect(),
            "stream" => {
                let entries = self.value[1].items().iter().filter_map(|entry| entry.items().get(1));
                let mut row =
                    Row::from([("value".to_owned(), json!(entries.map(columns).collect::<Vec<_>>()))]);
                let mut groups: Vec<Row> = self.value[2].items().iter().map(columns).collect();
                for group in &mut groups {
                    group.retain(|name, _| ["name", "pending", "lag"].contains(&name.as_str()));
                }
                row.extend((!groups.is_empty()).then(|| ("groups".to_owned(), json!(groups))));
                return row;
            }
            _ => text(first.bytes()).into(),
        };
        Row::from([("value".to_owned(), value)])
    }

    /// Adds the command that creates the key, without an expiry.
    fn write(&self, (name, database): &Key, pipeline: &mut Pipeline) {
        let first = &self.value[0];
        let items = first.items().iter().map(Reply::bytes);
        let (command, arguments): (&[u8], Vec<&[u8]>) = match self.kind.as_str() {
            "string" => (b"SET", vec![first.bytes()]),
            "hash" => (b"HSET", items.collect()),
            "list" => (b"RPUSH", items.collect()),
            "set" => (b"SADD", items.collect()),
            // The reverse order puts each score before its member.
            "zset" => (b"ZADD", items.rev().collect()),
            _ => (b"RESTORE", vec![b"0", first.bytes()]),
        };
        pipeline.add(*database, &[&[command, name], &arguments[..]].concat());
    }
}

/// Compares two states of a key; `None` if they look the same.
fn change((name, database): &Key, before: Option<&Entry>, after: Option<&Entry>) -> Option<Change> {
    let removed: Vec<Row> = before.map(Entry::row).into_iter().collect();
    let mut added: Vec<Row> = after.map(Entry::row).into_iter().collect();
    if let (Some(before), Some(after)) = (before, after) {
        if before.kind == after.kind && before.deadline == after.deadline && added == removed {
            return None;
        }
        if before.deadline.is_some() != after.deadline.is_some() {
            added[0].insert("(expires)".to_owned(), after.deadline.is_some().into());
        }
    }
    // A permanent key that gets an expiry is a change of permanent data.
    let expires = before.iter().chain(&after).all(|entry| entry.deadline.is_some());
    let (object, database) = (text(name), database.to_string());
    Some(Change { object, database, is_key: true, expires, added, removed, ..Change::default() })
}

/// Reads the answer to `INFO keyspace`.
fn sizes(info: &Reply) -> Sizes {
    let size = |line: &str| {
        let (database, rest) = line.strip_prefix("db")?.split_once(":keys=")?;
        let (keys, rest) = rest.split_once(",expires=")?;
        let size = Size { keys: keys.parse().ok()?, all_expire: rest.split(',').next() == Some(keys) };
        Some((database.parse().ok()?, size))
    };
    text(info.bytes()).lines().filter_map(size).collect()
}

/// Returns batches of commands that create all keys of the server, with the time that is left of each.
pub(super) fn as_commands(server: &mut dyn Transport) -> io::Result<Vec<Pipeline>> {
    let connection = server.connect()?;
    let KeyList { now, mut keys, has_field_deadlines, .. } = list_keys(server, connection, None, usize::MAX)?;
    // `KEYS` has no fixed order.
    keys.sort_unstable();
    let left = |deadline: i64| (deadline - now).max(1).to_string().into_bytes();
    let mut batches = Vec::new();
    for batch in keys.chunks(KEYS_PER_BATCH) {
        let mut pipeline = Pipeline::default();
        for (key, entry) in &read_entries(server, connection, batch.to_vec(), has_field_deadlines)? {
            entry.write(key, &mut pipeline);
            for (field, deadline) in &entry.field_deadlines {
                pipeline.add(key.1, &[b"HPEXPIRE", &key.0, &left(*deadline), b"FIELDS", b"1", field]);
            }
            if let Some(deadline) = entry.deadline {
                pipeline.add(key.1, &[b"PEXPIRE", &key.0, &left(deadline)]);
            }
        }
        batches.push(pipeline);
    }
    Ok(batches)
}

/// Reads the keys with these names in all databases, or all keys for `None`. Fails if there are more than `limit`.
fn snapshot(
    server: &mut dyn Transport,
    connection: usize,
    only: Option<&BTreeSet<Vec<u8>>>,
    limit: usize,
) -> io::Result<Snapshot> {
    let KeyList { now, sizes, keys, has_field_deadlines } = list_keys(server, connection, only, limit)?;
    let entries = read_entries(server, connection, keys, has_field_deadlines)?;
    Ok(Snapshot { now, sizes, entries: entries.into_iter().collect() })
}

/// Lists the keys that [`snapshot`] reads.
fn list_keys(
    server: &mut dyn Transport,
    connection: usize,
    only: Option<&BTreeSet<Vec<u8>>>,
    limit: usize,
) -> io::Result<KeyList> {
    let head =
        Pipeline::default().add(0, &[b"TIME"]).add(0, &[b"INFO", b"keyspace"]).run(server, connection)?;
    let now =
        head[0].items().iter().zip([1_000_000, 1]).map(|(part, unit)| part.number() * unit).sum::<i64>();
    let sizes = sizes(&head[1]);
    let count = only.map_or(sizes.values().map(|size| size.keys).sum(), BTreeSet::len);
    if count > limit {
        return Err(io::Error::other(format!(
            "Redis has {count} keys to compare, but at most {limit} can be compared"
        )));
    }
    let mut names = Pipeline::default();
    let mut keys: Vec<Key> = Vec::new();
    for &database in sizes.keys() {
        match only {
            Some(only) => keys.extend(only.iter().map(|name| (name.clone(), database))),
            None => _ = names.add(database, &[b"KEYS", b"*"]),
        }
    }
    for (&database, names) in sizes.keys().zip(names.run(server, connection)?) {
        keys.extend(names.items().iter().map(|name| (name.bytes().to_vec(), database)));
    }
    let info = text(head[1].bytes());
    let has_field_deadlines = info.split("subexpiry=").skip(1).any(|count| !count.starts_with('0'));
    Ok(KeyList { now: now / 1000, sizes, keys, has_field_deadlines })
}

/// Reads those of the keys that exist.
fn read_entries(
    server: &mut dyn Transport,
    connection: usize,
    keys: Vec<Key>,
    has_field_deadlines: bool,
) -> io::Result<Vec<(Key, Entry)>> {
    let mut types = Pipeline::default();
    let mut values = Pipeline::default();
    for (name, database) in &keys {
        types.add(*database, &[b"TYPE", name]).add(*database, &[b"PEXPIRETIME", name]);
    }
    let mut entries = Vec::new();
    for (key, [kind, deadline]) in keys.into_iter().zip(types.run(server, connection)?.as_chunks().0) {
        let (kind, deadline) = (text(kind.bytes()), deadline.number());
        for (command, arguments) in reads(&kind) {
            let words = |text: &'static str| text.split_whitespace().map(str::as_bytes);
            values
                .add(key.1, &words(command).chain([&key.0[..]]).chain(words(arguments)).collect::<Vec<_>>());
        }
        entries.push((
            key,
            Entry {
                kind,
                deadline: (deadline >= 0).then_some(deadline),
                value: Vec::new(),
                field_deadlines: BTreeMap::new(),
            },
        ));
    }
    let mut values = values.run(server, connection)?.into_iter();
    for (_, entry) in &mut entries {
        entry.value = values.by_ref().take(reads(&entry.kind).len()).collect();
        entry.sort();
    }
    entries.retain(|(_, entry)| entry.kind != "none");
    if has_field_deadlines {
        read_field_deadlines(server, connection, &mut entries)?;
    }
    Ok(entries)
}

/// Adds the expiries of fields, which Redis has since 7.4.
fn read_field_deadlines(
    server: &mut dyn Transport,
    connection: usize,
    entries: &mut [(Key, Entry)],
) -> io::Result<()> {
    let mut hashes: Vec<_> = entries.iter_mut().filter(|(_, it)| it.kind == "hash").collect();
    let mut pipeline = Pipeline::default();
    for ((name, database), entry) in &hashes {
        let fields: Vec<&[u8]> = entry.value[0].items().iter().step_by(2).map(Reply::bytes).collect();
        let count = fields.len().to_string();
        pipeline.add(
            *database,
            &[&[b"HPEXPIRETIME", &name[..], b"FIELDS", count.as_bytes()], &fields[..]].concat(),
        );
    }
    // A hash whose last field has just expired gives an error.
    for ((_, entry), deadlines) in hashes.iter_mut().zip(pipeline.try_run(server, connection)?) {
        let fields = entry.value[0].items().iter().step_by(2).map(|field| field.bytes().to_vec());
        let all = fields.zip(deadlines.items().iter().map(Reply::number));
        entry.field_deadlines = all.filter(|(_, deadline)| *deadline >= 0).collect();
    }
    Ok(())
}

impl RedisContents {
    /// Reads the settings, the users and the functions. Only a new server gets rid of a change in them. The model has
    /// none of them, and no versions either.
    fn settings(&mut self, server: &mut dyn Transport) -> io::Result<Vec<Reply>> {
        if self.versions(server)?.is_empty() {
            return Ok(Vec::new());
        }
        let (connection, mut pipeline) = (self.connection(server)?, Pipeline::default());
        pipeline.add(0, &[b"CONFIG", b"GET", b"*"]).add(0, &[b"ACL", b"LIST"]);
        let replies = pipeline.add(0, &[b"FUNCTION", b"LIST", b"WITHCODE"]).try_run(server, connection)?;
        // A server that restarts gets a new folder.
        let pairs = replies[0].items().chunks(2).filter(|pair| pair[0].bytes() != b"dir");
        let mut settings: Vec<Reply> = pairs.map(|pair| Reply::List(pair.to_vec())).collect();
        settings.extend(replies[1..].iter().flat_map(Reply::items).cloned());
        settings.sort();
        Ok(settings)
    }

    fn connection(&mut self, server: &mut dyn Transport) -> io::Result<usize> {
        if let Some(connection) = self.connection {
            return Ok(connection);
        }
        if let Some(large) = &mut self.large {
            large.listener = Listener::connect(server)?;
        }
        Ok(*self.connection.insert(server.connect()?))
    }

    /// Reads the keys that may have changed. For a large server, it first adds their saved state to `saved`.
    fn current(&mut self, server: &mut dyn Transport) -> io::Result<Snapshot> {
        let connection = self.connection(server)?;
        let Some(large) = &mut self.large else { return snapshot(server, connection, None, MAX_KEYS) };
        let new = &large.listener.changed(server)? - &large.names;
        if !new.is_empty() {
            let entries = snapshot(server, large.copy, Some(&new), MAX_KEYS)?.entries;
            large.unshifted.extend(entries.keys().cloned());
            self.saved.entries.extend(entries);
            large.names.extend(new);
        }
        snapshot(server, connection, Some(&large.names), MAX_KEYS)
    }

    /// The databases of a large server that have lost keys without a message, as by `FLUSHDB` or a restart.
    fn emptied(&mut self, server: &mut dyn Transport, current: &Snapshot) -> io::Result<Vec<u32>> {
        let connection = self.connection(server)?;
        let Some(large) = &self.large else { return Ok(Vec::new()) };
        let sizes = sizes(&Pipeline::default().add(0, &[b"INFO", b"keyspace"]).run(server, connection)?[0]);
        let unread = |sizes: &Sizes, read: &Snapshot, database: u32| {
            let count = read.entries.keys().filter(|key| key.1 == database).count();
            sizes.get(&database).map_or(0, |size| size.keys).checked_sub(count)
        };
        let all: BTreeSet<u32> = sizes.keys().chain(large.sizes.keys()).copied().collect();
        Ok(all
            .into_iter()
            .filter(|it| unread(&large.sizes, &self.saved, *it) != unread(&sizes, current, *it))
            .collect())
    }

    /// Starts a copy of the server, if it is real and has so many data that reading them in each run would be slow.
    fn copy_if_large(&mut self, server: &mut dyn Transport) -> io::Result<Option<Large>> {
        let (connection, mut pipeline) = (self.connection(server)?, Pipeline::default());
        let info =
            pipeline.add(0, &[b"INFO", b"keyspace"]).add(0, &[b"INFO", b"memory"]).run(server, connection)?;
        let bytes = text(info[1].bytes())
            .lines()
            .find_map(|it| it.strip_prefix("used_memory_dataset:")?.parse().ok());
        let sizes = sizes(&info[0]);
        let is_small = sizes.values().map(|size| size.keys).sum::<usize>() <= MAX_READ_KEYS
            && bytes <= Some(MAX_READ_BYTES);
        if is_small || self.versions(server)?.is_empty() {
            return Ok(None);
        }
        let Some(copy) = server.connect_to_copy()? else { return Ok(None) };
        let copied = snapshot(server, copy, Some(&BTreeSet::new()), MAX_KEYS)?;
        let mut names = BTreeSet::new();
        for database in sizes.keys() {
            names.extend(tracking::streams(server, copy, *database)?);
        }
        let listener = Listener::connect(server)?;
        Ok((copied.sizes == sizes).then_some(Large {
            copy,
            listener,
            names,
            sizes,
            elapsed: 0,
            unshifted: Vec::new(),
        }))
    }
}

impl Contents for RedisContents {
    fn admit(&mut self, _: &mut dyn Transport, _: &Login) -> io::Result<()> {
        Ok(())
    }

    fn save(&mut self, server: &mut dyn Transport) -> io::Result<()> {
        self.large = None;
        self.large = self.copy_if_large(server)?;
        (self.saved, self.settings) = (self.current(server)?, self.settings(server)?);
        Ok(())
    }

    fn changes(&mut self, server: &mut dyn Transport) -> io::Result<Vec<Change>> {
        let current = self.current(server)?;
        let emptied = self.emptied(server, &current)?.into_iter().map(|database| Change {
            object: format!("db{database}"),
            database: database.to_string(),
            is_key: true,
            expires: self
                .large
                .as_ref()
                .and_then(|it| it.sizes.get(&database))
                .is_some_and(|it| it.all_expire),
            removed: vec![Row::from([("(keys)".to_owned(), "all".into())])],
            ..Change::default()
        });
        let (mut changes, current): (Vec<_>, _) = (emptied.collect(), current.entries);
        let keys: BTreeSet<&Key> = self.saved.entries.keys().chain(current.keys()).collect();
        for key in keys {
            let (before, after) = (self.saved.entries.get(key), current.get(key));
            if before != after {
                changes.extend(change(key, before, after));
            }
        }
        changes.sort_by(|one, other| one.object.cmp(&other.object));
        Ok(changes)
    }

    fn versions(&mut self, server: &mut dyn Transport) -> io::Result<BTreeMap<String, String>> {
        let connection = self.connection(server)?;
        let info =
            text(Pipeline::default().add(0, &[b"INFO", b"persistence"]).run(server, connection)?[0].bytes());
        let writes = info.lines().filter_map(|line| line.strip_prefix("rdb_changes_since_last_save:"));
        Ok(writes.map(|count| ("keys".to_owned(), count.to_owned())).collect())
    }

    fn restore(&mut self, server: &mut dyn Transport, _: u32) -> io::Result<bool> {
        if self.settings(server)? != self.settings {
            return Ok(false);
        }
        let current = self.current(server)?;
        if !self.emptied(server, &current)?.is_empty() {
            return Ok(false);
        }
        let elapsed = current.now - std::mem::replace(&mut self.saved.now, current.now);
        if let Some(large) = &mut self.large {
            for key in std::mem::take(&mut large.unshifted) {
                let Some(entry) = self.saved.entries.get_mut(&key) else { continue };
                entry
                    .deadline
                    .iter_mut()
                    .chain(entry.field_deadlines.values_mut())
                    .for_each(|it| *it += large.elapsed);
            }
            large.elapsed += elapsed;
            large.names = self.saved.entries.keys().map(|key| key.0.clone()).collect();
        }
        let mut pipeline = Pipeline::default();
        // The transaction keeps blocked programs from seeing a partly restored state.
        pipeline.add(0, &[b"MULTI"]);
        for (name, database) in current.entries.keys().filter(|key| !self.saved.entries.contains_key(key)) {
            pipeline.add(*database, &[b"DEL", name]);
        }
        for (key, saved) in &mut self.saved.entries {
            let found = current.entries.get(key);
            let has_same_value = found.is_some_and(|it| {
                it.kind == saved.kind
                    && it.value == saved.value
                    && it.field_deadlines == saved.field_deadlines
            });
            if !has_same_value {
                saved.write(key, pipeline.add(key.1, &[b"DEL", &key.0]));
            }
            for (field, deadline) in &mut saved.field_deadlines {
                *deadline = (*deadline + elapsed).max(current.now + 1);
                pipeline.add(
                    key.1,
                    &[b"HPEXPIREAT", &key.0, deadline.to_string().as_bytes(), b"FIELDS", b"1", field],
                );
            }
            if let Some(deadline) = &mut saved.deadline {
                *deadline = (*deadline + elapsed).max(current.now + 1);
                pipeline.add(key.1, &[b"PEXPIREAT", &key.0, deadline.to_string().as_bytes()]);
            } else if found.is_some_and(|it| it.deadline.is_some()) {
                pipeline.add(key.1, &[b"PERSIST", &key.0]);
            }
        }
        let connection = self.connection(server)?;
        let replies = pipeline.add(0, &[b"EXEC"]).try_run(server, connection)?;
        Ok(replies.iter().all(|reply| reply.error().is_none()))
    }

    fn reconnect(&mut self) {
        self.connection = None;
    }
}
