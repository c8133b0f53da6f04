//! Compares the etcd model's leases, transactions and watches with a real etcd, through its JSON gateway.
//!
//! The gateway expects keys in base64. The test's keys consist of groups of four letters and digits, so they
//! need no encoding. Revisions start at 1 in etcd and at 0 in the model.

use crate::lockstep::{Agreed, Sequence, Servers, compare};
use crate::sequences::{Choices, sequence_count};
use fencepost_catalogue::stores::etcd::{
    EtcdAnswer, EtcdCommand, EtcdKey, EtcdKeyspace, EtcdQuery, EtcdTransaction, EtcdView, KeyCondition,
    KeyDeletion, KeyOperation, KeySelection, LeaseId, Revision,
};
use fencepost_model::Span;
use fencepost_try::store::{ServerKind, StoreLink};
use serde_json::{Value, json};
use std::sync::Arc;

struct EtcdSequence {
    prefix: Arc<str>,
    keys: [Arc<str>; 3],
    /// The two leases that this command sequence created last. They may have expired or been revoked.
    leases: Vec<LeaseId>,
    /// The revisions from which random commands pick when they compare a key's creation revision. They come
    /// from this sequence's earlier transactions, plus one that no key has.
    revisions: Vec<Revision>,
    watch: Option<(KeyDeletion, StoreLink)>,
}

type Etcd = Servers<EtcdKeyspace>;

fn request(path: &str, body: &Value) -> Vec<u8> {
    let body = body.to_string();
    format!("POST /v3/{path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}\r\n\r\n{body}", body.len())
        .into_bytes()
}

/// Parses the first JSON object in an HTTP response, and clears the buffer. It starts at the first brace,
/// because headers and chunk sizes contain none.
fn take_json(bytes: &mut Vec<u8>) -> Option<Value> {
    let start = bytes.iter().position(|byte| *byte == b'{')?;
    let value = serde_json::Deserializer::from_slice(&bytes[start..]).into_iter().next()?.ok()?;
    bytes.clear();
    Some(value)
}

/// Sends a request to the real etcd and returns its reply; `None` if the reply is "lease not found".
fn post(both: &mut Etcd, path: &str, body: &Value) -> Option<Value> {
    let link = *both.shared.get_or_insert_with(|| both.real.connect());
    both.real.send(link, &request(path, body));
    let answer = both.real.reply(link, take_json).expect("etcd answers");
    let lacks_lease = answer["error"] == "etcdserver: requested lease not found";
    assert!(lacks_lease || answer["error"].is_null(), "{path} {body}: {answer}");
    (!lacks_lease).then_some(answer)
}

/// Parses a number from etcd's JSON gateway, which encodes numbers as strings and omits fields that are zero.
fn number(value: &Value) -> u64 {
    value.as_str().map_or(0, |text| text.parse().expect("a number"))
}

fn range(selection: &KeySelection) -> Value {
    let (prefix, order, newest) = match selection {
        KeySelection::Key(key) => return json!({ "key": **key }),
        KeySelection::First { prefix } => (prefix, "ASCEND", 0),
        KeySelection::LastBefore { prefix, revision } => (prefix, "DESCEND", *revision),
    };
    json!({
        "key": **prefix, "range_end": format!("{prefix}////"), "limit": 1,
        "sort_target": "CREATE", "sort_order": order, "max_create_revision": newest,
    })
}

fn found(range: &Value) -> Option<EtcdKey> {
    let entry = &range["kvs"][0];
    let key = entry["key"].as_str()?.into();
    Some(EtcdKey { key, created: number(&entry["create_revision"]) - 1, lease: number(&entry["lease"]) })
}

fn transact(both: &mut Etcd, transaction: &EtcdTransaction) -> EtcdAnswer {
    let operation = |operation: &KeyOperation| match operation {
        KeyOperation::Put { key, lease } => json!({ "request_put": { "key": **key, "lease": lease } }),
        KeyOperation::Delete { key } => json!({ "request_delete_range": { "key": **key } }),
        KeyOperation::Get(selection) => json!({ "request_range": range(selection) }),
    };
    let compare = match &transaction.when {
        KeyCondition::Always => json!([]),
        KeyCondition::Created { key, at } => {
            json!([{ "key": **key, "target": "CREATE", "create_revision": at + u64::from(*at > 0) }])
        }
    };
    let [success, failure] =
        [&transaction.then, &transaction.otherwise].map(|all| Value::from_iter(all.iter().map(operation)));
    let body = json!({ "compare": compare, "success": success, "failure": failure });
    let Some(answer) = post(both, "kv/txn", &body) else { return EtcdAnswer::NoLease };
    let ranges =
        answer["responses"].as_array().into_iter().flatten().filter_map(|it| it.get("response_range"));
    let revision = number(&answer["header"]["revision"]) - 1;
    EtcdAnswer::Transacted { held: answer["succeeded"] == true, revision, found: ranges.map(found).collect() }
}

async fn query(both: &mut Etcd, query: EtcdQuery) -> Result<EtcdView, String> {
    let real = match &query {
        EtcdQuery::Get(selection) => {
            EtcdView::Found(post(both, "kv/range", &range(selection)).as_ref().and_then(found))
        }
        EtcdQuery::KeepAlive { lease } => match post(both, "lease/keepalive", &json!({ "ID": lease })) {
            Some(answer) if number(&answer["result"]["TTL"]) > 0 => EtcdView::Alive,
            _ => EtcdView::NoLease,
        },
    };
    let model = both.model_query(query.clone()).await?;
    both.same(&query, &real, &model).map(|()| model)
}

impl EtcdSequence {
    async fn command(&mut self, both: &mut Etcd, command: EtcdCommand) -> Agreed {
        let model = both.model_command(command.clone()).await?;
        let real = match (&command, &model) {
            (EtcdCommand::Grant { ttl }, EtcdAnswer::Granted { lease }) => {
                self.leases.insert(0, *lease);
                self.leases.truncate(2);
                let answer =
                    post(both, "lease/grant", &json!({ "ID": lease, "TTL": ttl.as_millis() / 1_000 }));
                answer.map_or(EtcdAnswer::NoLease, |answer| EtcdAnswer::Granted {
                    lease: number(&answer["ID"]),
                })
            }
            (EtcdCommand::Revoke { lease }, _) => post(both, "lease/revoke", &json!({ "ID": lease }))
                .map_or(EtcdAnswer::NoLease, |_| EtcdAnswer::Revoked),
            (EtcdCommand::Transact(transaction), _) => transact(both, transaction),
            _ => return Err(format!("{command:?}: the model answers {model:?}")),
        };
        if let EtcdAnswer::Transacted { revision: revision @ 1.., .. } = model {
            self.revisions.push(revision);
        }
        both.same(&command, real, model)
    }

    fn selection(&self, choices: &mut Choices) -> KeySelection {
        match choices.below(3) {
            0 => KeySelection::Key(choices.one_of(&self.keys)),
            1 => KeySelection::First { prefix: self.prefix.clone() },
            _ => KeySelection::LastBefore {
                prefix: self.prefix.clone(),
                revision: choices.one_of(&self.revisions),
            },
        }
    }

    /// Generates random operations for a transaction. They create at most one key, because etcd does not
    /// order keys of the same revision.
    fn operations(&self, choices: &mut Choices) -> Vec<KeyOperation> {
        let first = choices.below(3) as usize;
        let mut all = vec![
            KeyOperation::Put { key: self.keys[first].clone(), lease: choices.one_of(&self.leases) },
            KeyOperation::Delete { key: self.keys[(first + 1) % 3].clone() },
            KeyOperation::Get(self.selection(choices)),
        ];
        all.rotate_left(choices.below(3) as usize);
        all.retain(|_| choices.below(4) > 0);
        all
    }

    async fn watch_first_key(&mut self, both: &mut Etcd) -> Agreed {
        let first = query(both, EtcdQuery::Get(KeySelection::First { prefix: self.prefix.clone() })).await?;
        if let (EtcdView::Found(Some(EtcdKey { key, created, .. })), None) = (first, &self.watch) {
            let link = both.real.connect();
            both.real.send(link, &request("watch", &json!({ "create_request": { "key": *key } })));
            both.real.reply(link, take_json).expect("etcd confirms a watch");
            self.watch = Some((KeyDeletion { key, created }, link));
        }
        Ok(())
    }

    async fn compare_watch(&mut self, both: &mut Etcd) -> Agreed {
        let Some((watch, link)) = self.watch.take().filter(|(_, link)| both.real.is_open(*link)) else {
            return Ok(());
        };
        let has_fired = String::from_utf8_lossy(both.real.unread(link)).contains("DELETE");
        match has_fired {
            true => both.real.close(link),
            false => self.watch = Some((watch.clone(), link)),
        }
        both.same_watch(watch, has_fired).await
    }
}

impl Sequence for EtcdSequence {
    type Machine = EtcdKeyspace;
    const SERVER: ServerKind = ServerKind::Etcd;
    const LOCK: &str = "etcd";
    /// The time between rounds of commands. Leases last whole seconds, and etcd may take another half second
    /// to expire one. This interval keeps all rounds out of that half second.
    const ROUND: Span = Span::from_millis(1_900);

    fn new(number: u64) -> EtcdSequence {
        let prefix = format!("{number:08}");
        let keys = ["keyA", "keyB", "keyC"].map(|key| format!("{prefix}{key}").into());
        EtcdSequence {
            prefix: prefix.into(),
            keys,
            leases: Vec::new(),
            revisions: vec![1 << 40],
            watch: None,
        }
    }

    fn probe() -> EtcdQuery {
        EtcdQuery::KeepAlive { lease: 0 }
    }

    async fn step(&mut self, both: &mut Etcd, choices: &mut Choices) -> Agreed {
        match if self.leases.is_empty() { 0 } else { choices.below(16) } {
            0..=2 => {
                self.command(both, EtcdCommand::Grant { ttl: Span::from_secs(2 + choices.below(4)) }).await?
            }
            3 => self.command(both, EtcdCommand::Revoke { lease: choices.one_of(&self.leases) }).await?,
            4..=6 => drop(query(both, EtcdQuery::KeepAlive { lease: choices.one_of(&self.leases) }).await?),
            7 => drop(query(both, EtcdQuery::Get(self.selection(choices))).await?),
            8..=9 => self.watch_first_key(both).await?,
            kind => {
                let at = choices.below(2) * choices.one_of(&self.revisions);
                let created = KeyCondition::Created { key: choices.one_of(&self.keys), at };
                let when = if kind == 10 { KeyCondition::Always } else { created };
                let (then, otherwise) = (self.operations(choices), self.operations(choices));
                self.command(both, EtcdCommand::Transact(EtcdTransaction { when, then, otherwise })).await?;
            }
        }
        self.compare_watch(both).await
    }

    async fn compare_state(&mut self, both: &mut Etcd) -> Agreed {
        let then = self.keys.clone().map(|key| KeyOperation::Get(KeySelection::Key(key))).to_vec();
        let read = EtcdTransaction { when: KeyCondition::Always, then, otherwise: Vec::new() };
        self.command(both, EtcdCommand::Transact(read)).await?;
        for lease in self.leases.clone() {
            query(both, EtcdQuery::KeepAlive { lease }).await?;
        }
        self.compare_watch(both).await
    }
}

#[test]
#[ignore = "needs tracing, etcd"]
fn etcd_and_its_model_agree() {
    let kinds = ["Granted", "Revoked", "NoLease", "Alive", "Transacted", "Found", "fired", "waits"];
    compare::<EtcdSequence>(sequence_count(60), 0, &kinds)
        .unwrap_or_else(|difference| panic!("{difference}"));
}

#[test]
#[ignore = "needs tracing, etcd"]
fn a_model_whose_leases_end_too_early_is_noticed() {
    let difference = compare::<EtcdSequence>(20, 200_000, &[]).expect_err("its clock is 20 % fast");
    assert!(difference.contains("model:"), "{difference}");
}
