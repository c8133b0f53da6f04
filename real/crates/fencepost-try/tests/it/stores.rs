//! Tests the servers of a run, as a program sees them.

use crate::harness::{Test, assert_ok, damage, loses_update};
use crate::programs::{LANGUAGES, program};
use crate::shell;
use fencepost_model::Span;
use fencepost_try::fault::FaultType;
use fencepost_try::output_lines::LinePatterns;
use fencepost_try::record::Happening;
use fencepost_try::store::{Replication, ServerKind};

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn a_program_takes_the_same_course_with_the_model_and_with_a_real_server() {
    compare_with_the_model(&LANGUAGES[..1]);
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn long_sweep_of_more_languages_with_the_model() {
    compare_with_the_model(&LANGUAGES[1..]);
    compare_with_the_model(&["rust"]);
}

fn compare_with_the_model(languages: &[&str]) {
    for language in languages {
        let program = program(&format!("{language}/unfenced"));
        let tests = [Test::on_model, Test::on_real_redis].map(|test| test(program.clone()));
        let [model, real] = tests.each_ref().map(Test::pause_before_write);
        assert!(loses_update(&model), "{language}");
        assert_eq!(damage(&model), damage(&real), "{language}");
        let [model, real] = tests.map(|test| {
            let sent = test.run(&[]).events.into_iter();
            sent.filter_map(|it| Some((it.attempt, it.step()?.statement.name.clone()))).collect::<Vec<_>>()
        });
        assert_eq!(model, real, "{language}");
    }
}

/// A program that increments a counter under a lock granted by a majority of these ports. It reconnects for
/// each command.
fn with_lock_on(ports: &[u16]) -> Test {
    let (list, majority) =
        (ports.iter().map(u16::to_string).collect::<Vec<_>>().join(" "), ports.len() / 2 + 1);
    let mut test = Test::on_real_redis(shell(&format!(
        r#"
trap '' PIPE
on() {{ ask "$2" 3<>/dev/tcp/127.0.0.1/$1; }}
all() {{ for port in {list}; do on $port "$1"; done; }}
until [ $(all "SET lock $$ NX EX 4" | grep -c OK) -ge {majority} ]; do
    for port in {list}; do [ "$(on $port "GET lock")" = $$ ] && on $port "DEL lock"; done
    sleep 0.5
done
n=$(on 6379 "GET n")
[ -n "$n" ] || exit 1
sleep 1
[ "$(on 6379 "SET n $((n + 1))")" = +OK ] || exit 1
all "DEL lock"
"#
    )));
    test.setup.stagger = Span::from_millis(50);
    test.setup
        .servers
        .extend(ports.iter().filter(|port| **port != 6379).map(|port| (ServerKind::Redis, *port)));
    test
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_failover_loses_the_lock_only_if_the_replica_is_behind() {
    let mut test = with_lock_on(&[6379]);
    test.setup.replication = Some(Replication::Managed);
    assert_ok(&test.replay("w1:2:failover"));
    (test.kinds, test.depth) = (vec![FaultType::Failover], 1);
    let behind = test.search();
    assert!(loses_update(&behind), "{behind:#?}");
    assert!(loses_update(&test.replay("w1:1:failover")));
}

/// The sentinel's timer has a random jitter, and a time-out that is too short shows in one run of five.
#[test]
#[ignore = "needs --long, tracing, redis-server"]
fn long_sweep_of_failovers_in_which_the_sentinel_trusts_the_new_primary() {
    let mut test = Test::on_real_redis(shell(
        r#"
exec 4<>/dev/tcp/127.0.0.1/26379
printf 'SUBSCRIBE +sdown\r\n' >&4
ask "SET lock $$ NX EX 60"
timeout 6 cat <&4
true
"#,
    ));
    test.setup.copies.truncate(1);
    test.setup.replication = Some(Replication::Sentinel { port: 26379, name: "main".to_owned() });
    test.setup.lines = LinePatterns::new(None, None, Some("^master")).expect("the pattern is valid");
    let acquire = test.place(|step| step.statement.name.starts_with("SET"));
    for _ in 0..25 {
        let run = test.run(&[&format!("{acquire}:failover")]);
        let says = |text: &str| {
            run.events.iter().any(|it| matches!(&it.what, Happening::Printed { line, .. } if line == text))
        };
        assert!(
            says("master main 127.0.0.1 16379") && !says("master main 127.0.0.1 16380"),
            "{:?}",
            run.events
        );
    }
}

/// A lock on three servers survives a lost request or a restart without data, but both together lose an
/// update.
#[test]
#[ignore = "needs tracing, redis-server"]
fn a_majority_survives_a_lost_request_or_a_restart_but_not_both() {
    let mut test = with_lock_on(&[6380, 6381, 6382]);
    test.setup.uses_model = true;
    let restart =
        format!("w1:{}:restart-empty", test.place(|step| step.statement.name == "GET n").number + 1);
    assert_ok(&test.replay(&restart));
    assert_ok(&test.replay("w1:3:cut"));
    // The lost request has no answer, so the later places come one earlier.
    let restart = format!("w1:{}:restart-empty", test.place(|step| step.statement.name == "GET n").number);
    assert!(loses_update(&test.replay(&format!("w1:3:cut+{restart}"))));
}

#[test]
#[ignore = "needs --long, tracing, redis-server"]
fn long_sweep_only_pairs_of_faults_break_a_majority() {
    let mut test = with_lock_on(&[6380, 6381, 6382]);
    (test.setup.uses_model, test.kinds, test.depth) = (true, vec![FaultType::Cut, FaultType::Restart], 1);
    assert_eq!(damage(&test.search()), None);
    assert!(loses_update(&Test { depth: 2, ..test }.search()));
}

/// A pause loses an update if the lock has a time-out (ZooKeeper, etcd), but not if it is tied to a database
/// connection.
#[test]
#[ignore = "needs --long, tracing, examples, postgres, mariadbd, etcd, zookeeper"]
fn long_sweep_locks_in_other_servers_run_in_virtual_time() {
    for (project, kind, port, lease) in [
        ("kazoo", ServerKind::Zookeeper, 2181, Some(10)),
        ("etcd3gw", ServerKind::Etcd, 2379, Some(30)),
        ("pals", ServerKind::Postgres, 5432, None),
        ("pymysqllock", ServerKind::Mysql, 3306, None),
    ] {
        let program = program(&format!("{project}/unfenced"));
        let mut test = Test::on_model(program);
        test.setup.servers.push((kind, port));
        test.setup.lines =
            LinePatterns::new(Some("^working"), Some("^stock"), None).expect("the patterns are valid");
        (test.hints.lease, test.setup.stagger) = (lease.map(Span::from_secs), Span::from_millis(200));
        let report = test.pause_before_write();
        assert_eq!(loses_update(&report), lease.is_some(), "{project}: {report:#?}");
    }
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd"]
fn a_late_change_of_a_database_is_seen() {
    for (kind, port, client) in [
        (ServerKind::Postgres, 5432, "psql -h 127.0.0.1 -U postgres -c"),
        (ServerKind::Mysql, 3306, "mariadb -h 127.0.0.1 -P 3306 test -e"),
    ] {
        let mut test = Test::on_model(shell(&format!(
            r#"
until [ "$(ask "SET lock $$ NX EX 4")" = "+OK" ]; do sleep 0.5; done
{client} "select id + 41 from jobs" | grep -q 42 || {client} "insert into jobs values (1)"; ask "DEL lock"
"#
        )));
        test.setup.servers.push((kind, port));
        test.setup.before = Some(shell(&format!("{client} 'create table jobs (id int)'")));
        let insert = test.place(|step| step.statement.name.starts_with("insert"));
        let report = test.replay(&format!("{insert}:pause:5s"));
        assert_eq!(damage(&report), Some("jobs has one row too many: id = 1"), "{kind:?}");
    }
}
