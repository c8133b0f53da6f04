//! Executes the SQL that `compare` prints, as it stands.

use super::wire::{WireReply, log_in_counting, query, take_reply};
use crate::real_server::RealServer;
use crate::sequences::{Choices, sequence_count};
use fencepost_catalogue::stores::sql::Dialect;
use fencepost_lock::{CheckResult, Resource, ResourceOperation, ResourceReply, ResourceRequest};
use fencepost_model::{Gate, LockId, Span, Token};
use fencepost_report::recipe::{DataStore, recipe};
use fencepost_scenario::Cure;
use fencepost_try::store::{ServerKind, StoreLink};

/// The check that tutorials usually teach.
const WRITES_ALONE: &str = "ALTER TABLE orders ADD fence bigint NOT NULL DEFAULT 0;
    SELECT state FROM orders WHERE id = :id;
    UPDATE orders SET state = :state, fence = :token WHERE id = :id AND fence <= :token;";

/// A table with counters, and the statements of one recipe.
struct Orders {
    real: RealServer,
    dialect: Dialect,
    admin: StoreLink,
    /// The statements before the work, and those after it.
    steps: [Vec<String>; 2],
    /// The row that is in use.
    id: u64,
}

#[derive(Clone, Copy)]
struct Holder {
    link: StoreLink,
    token: u64,
    state: u64,
    version: u64,
}

impl Orders {
    fn start(kind: ServerKind, dialect: Dialect) -> Orders {
        let mut real = RealServer::start(kind);
        let admin = log_in_counting(&mut real, dialect, false);
        Orders { real, dialect, admin, steps: Default::default(), id: 0 }
    }

    /// `None` if the connection has ended, or the statement still waits.
    fn execute(&mut self, link: StoreLink, sql: &str) -> Option<WireReply> {
        self.real.is_open(link).then(|| self.real.send(link, &query(self.dialect, sql)))?;
        let reply = self.real.reply(link, |bytes| take_reply(self.dialect, bytes))?;
        assert_eq!(reply.error, None, "{sql}");
        Some(reply)
    }

    fn follow(&mut self, code: &str) {
        let code = Vec::from_iter(code.lines().map(|line| line.split("--").next().unwrap())).join(" ");
        let statements = code.split(';').map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned);
        let (once, mut before): (Vec<_>, Vec<_>) = statements.partition(|it| it.starts_with("ALTER"));
        let table = ["DROP TABLE IF EXISTS orders", "CREATE TABLE orders (id int PRIMARY KEY, state bigint)"];
        for sql in table.into_iter().chain(once.iter().map(String::as_str)) {
            self.execute(self.admin, sql).unwrap();
        }
        let after = before.split_off(before.iter().position(|it| it.contains(":state")).unwrap());
        self.steps = [before, after];
    }

    fn next_row(&mut self) {
        self.id += 1;
        self.execute(self.admin, &format!("INSERT INTO orders (id, state) VALUES ({}, 0)", self.id)).unwrap();
    }

    fn counter(&mut self) -> u64 {
        self.execute(self.admin, &format!("SELECT state FROM orders WHERE id = {}", self.id)).unwrap().row[0]
            .parse()
            .unwrap()
    }

    /// `None` if a statement has found no row, or has no answer.
    fn step(&mut self, step: usize, mut holder: Holder) -> Option<Holder> {
        for sql in self.steps[step].clone() {
            let values = [
                (":id", self.id),
                (":token", holder.token),
                (":state", holder.state),
                (":version", holder.version),
            ];
            let filled =
                values.iter().fold(sql.clone(), |sql, (name, value)| sql.replace(name, &value.to_string()));
            let reply = self
                .execute(holder.link, &filled)
                .filter(|it| it.changed_a_row || !sql.starts_with("UPDATE"))?;
            if sql.contains("SELECT state") || sql.contains("RETURNING") {
                holder.state = reply.row.first()?.parse().unwrap();
                holder.version = reply.row.get(1).map_or(0, |it| it.parse().unwrap());
            }
        }
        Some(holder)
    }

    fn read(&mut self, link: StoreLink, token: u64) -> Option<Holder> {
        self.step(0, Holder { link, token, state: 0, version: 0 })
    }

    fn add(&mut self, holder: Option<Holder>, amount: u64) -> bool {
        holder.and_then(|it| self.step(1, Holder { state: it.state + amount, ..it })).is_some()
    }

    /// Four holders with distinct tokens read and then write, in a drawn order. Some write the state that is there already.
    fn agrees_with(&mut self, gate: Gate, sequence: u64) -> bool {
        self.next_row();
        let (mut choices, mut model) = (Choices::new(sequence), Resource::new(gate, 1));
        let mut waiting = Vec::from_iter((1..=4).map(|token| (token, None)));
        while !waiting.is_empty() {
            let (token, read) = waiting.remove(choices.below(waiting.len() as u64) as usize);
            let operation =
                read.map_or(ResourceOperation::Read, |(_, parent)| ResourceOperation::Write { parent });
            let request = ResourceRequest {
                lock: LockId(0),
                operation,
                token: Some(Token(token)),
                sequence: 1,
                transaction: None,
            };
            let CheckResult::Done(result) = model.check(request) else {
                unreachable!("there is no transaction")
            };
            let is_accepted = match (read, result.reply) {
                (Some((holder, _)), _) => self.add(holder, choices.below(2)),
                (None, ResourceReply::Read { version }) => {
                    let holder = self.read(self.admin, token);
                    waiting.push((token, Some((holder, version))));
                    holder.is_some()
                }
                (None, _) => self.read(self.admin, token).is_some(),
            };
            if is_accepted == (result.reply == ResourceReply::Refused) {
                return false;
            }
        }
        true
    }

    /// The first holder stops after its read, and wakes up just before or after the second one writes.
    fn lost_updates(&mut self, mut next_token: impl FnMut() -> u64) -> u64 {
        let mut lost = 0;
        for order in [[0, 1], [1, 0]] {
            self.next_row();
            let holders = [(); 2].map(|()| self.read(self.admin, next_token()));
            let confirmed = order.into_iter().filter(|index| self.add(holders[*index], 1)).count() as u64;
            assert!(confirmed > 0);
            lost += confirmed - self.counter();
        }
        lost
    }

    /// The server ends the session of a holder that has read, and another holder takes over.
    fn assert_lock_guards_its_transaction(&mut self) {
        self.next_row();
        let [first, rival, second] = [(); 3].map(|()| log_in_counting(&mut self.real, self.dialect, false));
        let (own_id, kill) = match self.dialect {
            Dialect::Postgres => ("SELECT pg_backend_pid()", "SELECT pg_terminate_backend(ID)"),
            Dialect::Mysql => ("SELECT CONNECTION_ID()", "KILL ID"),
        };
        let sessions = [rival, first].map(|link| self.execute(link, own_id).unwrap().row.remove(0));
        let paused = self.read(first, 0).unwrap();
        assert!(self.read(rival, 0).is_none(), "a rival has to wait");
        for session in sessions {
            self.execute(self.admin, &kill.replace("ID", &session)).unwrap();
            self.real.pass(Span::from_secs(1));
        }
        let next = self.read(second, 0);
        assert!(!self.add(Some(paused), 1) && self.add(next, 1));
        let last = self.read(self.admin, 0);
        assert!(self.add(last, 1) && self.counter() == 2);
    }
}

/// Waits until a real Redis grants the lock, because the last holder's lease has run out. Returns the token.
fn acquire(redis: &mut RealServer, link: StoreLink) -> u64 {
    let script = "return redis.call('SET', 'lock', 1, 'NX', 'PX', 1000) and redis.call('INCR', 'token')";
    let attempt = |_| {
        redis.pass(Span::from_millis(400));
        redis.send(link, format!("EVAL \"{script}\" 0\r\n").as_bytes());
        let reply = redis.reply(link, |bytes| bytes.ends_with(b"\n").then(|| std::mem::take(bytes))).unwrap();
        String::from_utf8(reply).unwrap().strip_prefix(':')?.trim().parse().ok()
    };
    (0..5).find_map(attempt).expect("the lease runs out")
}

#[expect(clippy::disallowed_methods, reason = "a real server, outside any run")]
fn check(mut orders: Orders, store: DataStore, session_lock: &str) {
    // Each traced server needs a thread of its own.
    let (sender, tokens) = std::sync::mpsc::sync_channel(0);
    let redis = std::thread::spawn(move || {
        let mut redis = RealServer::start(ServerKind::Redis);
        let link = redis.connect();
        while sender.send(acquire(&mut redis, link)).is_ok() {}
    });
    for cure in [Cure::VersionCheck, Cure::Fence] {
        orders.follow(recipe(cure, "redis", store).unwrap());
        assert_eq!(
            (0..sequence_count(40)).find(|it| !orders.agrees_with(cure.gate(), *it)),
            None,
            "{cure:?}"
        );
        assert_eq!(orders.lost_updates(|| tokens.recv().unwrap()), 0, "{cure:?}");
        assert_eq!(orders.lost_updates(|| 7), 0, "{cure:?}, with one token for two holders");
    }
    orders.follow(WRITES_ALONE);
    assert!((0..20).any(|it| !orders.agrees_with(Gate::Token, it)));
    assert_eq!(orders.lost_updates(|| tokens.recv().unwrap()), 1);
    drop(tokens);
    redis.join().unwrap();
    for lock in [session_lock, "sql-for-update"] {
        orders.follow(recipe(Cure::SameTransaction, lock, store).unwrap());
        orders.assert_lock_guards_its_transaction();
    }
}

#[test]
#[ignore = "needs tracing, postgres, redis-server"]
fn the_printed_sql_protects_the_data_on_postgresql() {
    check(Orders::start(ServerKind::Postgres, Dialect::Postgres), DataStore::Postgres, "postgres-advisory");
}

#[test]
#[ignore = "needs tracing, mariadbd, redis-server"]
fn the_printed_sql_protects_the_data_on_mariadb() {
    check(Orders::start(ServerKind::Mysql, Dialect::Mysql), DataStore::Mysql, "mysql-get-lock");
}
