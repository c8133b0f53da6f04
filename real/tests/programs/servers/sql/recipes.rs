//! Checks that the printed SQL accepts and refuses the same writes as the simulated gates.
//!
//! This runs the statements one by one. The harness in `tests/recipes` runs each recipe as a whole.

use super::wire::{WireReply, log_in_counting, query, take_reply};
use crate::real_server::RealServer;
use crate::sequences::{Choices, sequence_count};
use fencepost_catalogue::stores::sql::Dialect;
use fencepost_lock::{CheckResult, Resource, ResourceOperation, ResourceReply, ResourceRequest};
use fencepost_model::{Gate, LockId, Span, Token};
use fencepost_try::store::{ServerKind, StoreLink};

const VERSION_CHECK: &str = include_str!("../../../../../crates/fencepost-report/src/recipe/version_sql.py");
const FENCE: &str = include_str!("../../../../../crates/fencepost-report/src/recipe/fence_sql.py");

/// The check that tutorials usually teach.
const WRITES_ALONE: &str = r#"
# Once: ALTER TABLE orders ADD fence bigint NOT NULL DEFAULT 0
read = "SELECT state FROM orders WHERE id = %s"
write = "UPDATE orders SET state = %s, fence = %s WHERE id = %s AND fence <= %s"
"#;

/// A table with counters, and the statements of one recipe.
struct Orders {
    real: RealServer,
    dialect: Dialect,
    link: StoreLink,
    /// The statements before the work, and those after it.
    steps: [Vec<String>; 2],
    /// The row that is in use.
    id: u64,
}

#[derive(Clone, Copy)]
struct Holder {
    token: u64,
    state: u64,
    version: u64,
}

impl Orders {
    fn start(kind: ServerKind, dialect: Dialect) -> Orders {
        let mut real = RealServer::start(kind);
        let link = log_in_counting(&mut real, dialect, false);
        Orders { real, dialect, link, steps: Default::default(), id: 0 }
    }

    fn execute(&mut self, sql: &str) -> WireReply {
        self.real.send(self.link, &query(self.dialect, sql));
        let reply = self.real.reply(self.link, |bytes| take_reply(self.dialect, bytes)).expect("an answer");
        assert_eq!(reply.error, None, "{sql}");
        reply
    }

    /// Takes the statements about `orders` from a recipe's `# Once:` comments and from its string literals. Those about
    /// `jobs` only recognise a repeated job, and here each holder has a new one.
    fn follow(&mut self, code: &str) {
        let once = code.lines().filter_map(|line| line.strip_prefix("# Once: "));
        let once = once.filter(|sql| sql.contains(" orders "));
        let table = ["DROP TABLE IF EXISTS orders", "CREATE TABLE orders (id int PRIMARY KEY, state bigint)"];
        for sql in table.into_iter().chain(once) {
            self.execute(sql);
        }
        let statements = code.split('"').filter(|it| it.starts_with("SELECT ") || it.starts_with("UPDATE "));
        let statements = statements.filter(|sql| sql.contains(" orders "));
        let (after, before): (Vec<_>, Vec<_>) =
            statements.map(str::to_owned).partition(|it| it.contains("SET state"));
        assert_eq!(after.len(), 1, "{code}");
        self.steps = [before, after];
    }

    fn next_row(&mut self) {
        self.id += 1;
        self.execute(&format!("INSERT INTO orders (id, state) VALUES ({}, 0)", self.id));
    }

    fn counter(&mut self) -> u64 {
        self.execute(&format!("SELECT state FROM orders WHERE id = {}", self.id)).row[0].parse().unwrap()
    }

    /// `None` if a statement has found no row.
    fn step(&mut self, step: usize, mut holder: Holder) -> Option<Holder> {
        for sql in self.steps[step].clone() {
            let values = [
                ("id =", self.id),
                ("fence =", holder.token),
                ("fence <", holder.token),
                ("fence <=", holder.token),
                ("state =", holder.state),
                ("version =", holder.version),
            ];
            let filled = values.iter().fold(sql.clone(), |sql, (column, value)| {
                sql.replace(&format!("{column} %s"), &format!("{column} {value}"))
            });
            let reply = self.execute(&filled);
            if sql.starts_with("SELECT") {
                holder.state = reply.row.first()?.parse().unwrap();
                holder.version = reply.row.get(1).map_or(0, |it| it.parse().unwrap());
            } else if !reply.changed_a_row {
                return None;
            }
        }
        Some(holder)
    }

    fn read(&mut self, token: u64) -> Option<Holder> {
        self.step(0, Holder { token, state: 0, version: 0 })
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
                    let holder = self.read(token);
                    waiting.push((token, Some((holder, version))));
                    holder.is_some()
                }
                (None, _) => self.read(token).is_some(),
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
            let holders = [(); 2].map(|()| self.read(next_token()));
            let confirmed = order.into_iter().filter(|index| self.add(holders[*index], 1)).count() as u64;
            assert!(confirmed > 0);
            lost += confirmed - self.counter();
        }
        lost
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
fn check(mut orders: Orders) {
    // Each traced server needs a thread of its own.
    let (sender, tokens) = std::sync::mpsc::sync_channel(0);
    let redis = std::thread::spawn(move || {
        let mut redis = RealServer::start(ServerKind::Redis);
        let link = redis.connect();
        while sender.send(acquire(&mut redis, link)).is_ok() {}
    });
    for (gate, code) in [(Gate::IfVersion, VERSION_CHECK), (Gate::Token, FENCE)] {
        orders.follow(code);
        assert_eq!((0..sequence_count(40)).find(|it| !orders.agrees_with(gate, *it)), None, "{gate:?}");
        assert_eq!(orders.lost_updates(|| tokens.recv().unwrap()), 0, "{gate:?}");
        assert_eq!(orders.lost_updates(|| 7), 0, "{gate:?}, with one token for two holders");
    }
    orders.follow(WRITES_ALONE);
    assert!((0..20).any(|it| !orders.agrees_with(Gate::Token, it)));
    assert_eq!(orders.lost_updates(|| tokens.recv().unwrap()), 1);
    drop(tokens);
    redis.join().unwrap();
}

#[test]
#[ignore = "needs tracing, postgres, redis-server"]
fn the_printed_sql_agrees_with_the_model_on_postgresql() {
    check(Orders::start(ServerKind::Postgres, Dialect::Postgres));
}

#[test]
#[ignore = "needs tracing, mariadbd, redis-server"]
fn the_printed_sql_agrees_with_the_model_on_mariadb() {
    check(Orders::start(ServerKind::Mysql, Dialect::Mysql));
}
