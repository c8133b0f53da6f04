//! Tests the servers of a run, as a program sees them.

use crate::programs::{LANGUAGES, program};
use crate::{loses_update, on_real_redis, pause_search, shell, transcript};
use fencepost_model::Span;
use fencepost_try::fault::{FaultType, InjectedFault};
use fencepost_try::lock_search::finding::ProgramFinding;
use fencepost_try::lock_search::search::{FaultRun, FaultSearch};
use fencepost_try::output_lines::LinePatterns;
use fencepost_try::store::{Replication, ServerKind};

/// Whether to skip a test because its server is not installed. `cargo xtask test` installs the servers, and
/// fails in CI if it cannot.
fn is_missing(kind: ServerKind) -> bool {
    kind.installed().inspect_err(|error| eprintln!("not run: {error}")).is_err()
}

/// Runs the program with the fault of this kind that the search would try first.
fn first_fault(mut search: FaultSearch, kind: FaultType) -> FaultRun {
    search.kinds = vec![kind];
    let baseline = search.baseline().expect("the run succeeds");
    assert_eq!(baseline.judged.findings, [], "without faults");
    let mut plan = search.plan(&baseline);
    plan.sort_by_key(|planned| planned.place.copy);
    search.attempt(&baseline, &plan[..1]).expect("the run with faults succeeds")
}

#[test]
fn a_program_takes_the_same_course_with_the_model_and_with_a_real_server() {
    compare_with_the_model(&LANGUAGES[..1]);
}

#[test]
fn long_sweep_of_more_languages_with_the_model() {
    compare_with_the_model(&LANGUAGES[1..]);
    compare_with_the_model(&["rust"]);
}

fn compare_with_the_model(languages: &[&str]) {
    if is_missing(ServerKind::Redis) {
        return;
    }
    for language in languages {
        let Some(program) = program(&format!("{language}/unfenced")) else { continue };
        let [model, real] = [pause_search, on_real_redis]
            .map(|search| first_fault(search(program.clone()), FaultType::Pause));
        assert!(loses_update(&model), "{language}");
        assert_eq!(model.judged.findings, real.judged.findings, "{language}");
        let [model, real] = [model, real].map(|run| {
            let sent = transcript(&run.outcome.log).into_iter().filter(|line| line.contains(" sends "));
            sent.map(|line| line.split(' ').take(3).collect::<String>()).collect::<Vec<_>>()
        });
        assert_eq!(model, real, "{language}");
    }
}

/// A program that increments a counter under a lock granted by a majority of these ports. It reconnects for
/// each command.
fn with_lock_on(ports: &[u16]) -> FaultSearch {
    let (list, majority) =
        (ports.iter().map(u16::to_string).collect::<Vec<_>>().join(" "), ports.len() / 2 + 1);
    let mut search = on_real_redis(shell(&format!(
        r#"
trap '' PIPE
on() {{ ask "$2" 3<>/dev/tcp/127.0.0.1/$1; }}
all() {{ for port in {list}; do on $port "$1"; done; }}
until [ $(all "SET lock $$ NX EX 4" | grep -c OK) -ge {majority} ]; do
    for port in {list}; do [ "$(on $port "GET lock")" = $$ ] && on $port "DEL lock"; done
    sleep 0.5
done
n=$(on 6379 "GET n"); sleep 1; on 6379 "SET n $((n + 1))"
all "DEL lock"
"#
    )));
    search.setup.stagger = Span::from_millis(50);
    search
        .setup
        .servers
        .extend(ports.iter().filter(|port| **port != 6379).map(|port| (ServerKind::Redis, *port)));
    search
}

#[test]
fn a_failover_loses_the_lock_only_if_the_replica_is_behind() {
    if is_missing(ServerKind::Redis) {
        return;
    }
    let mut search = with_lock_on(&[6379]);
    search.setup.replication = Some(Replication::Managed);
    let behind = first_fault(search.clone(), FaultType::Failover);
    assert!(loses_update(&behind), "{:?}", behind.judged.findings);
    let mut after_grant = behind.faults[0];
    after_grant.place.number += 1;
    let up_to_date = search
        .attempt(&search.baseline().expect("the run succeeds"), &[after_grant])
        .expect("the run succeeds");
    assert!(up_to_date.was_injected());
    assert_eq!(up_to_date.judged.findings, []);
}

/// The sentinel's timer has a random jitter, and a time-out that is too short shows in one run of five.
#[test]
fn long_sweep_of_failovers_in_which_the_sentinel_trusts_the_new_primary() {
    if is_missing(ServerKind::Redis) {
        return;
    }
    let mut search = on_real_redis(shell(
        r#"
exec 4<>/dev/tcp/127.0.0.1/26379
printf 'SUBSCRIBE +sdown\r\n' >&4
ask "SET lock $$ NX EX 60"
timeout 6 cat <&4
true
"#,
    ));
    search.setup.copies.truncate(1);
    search.setup.replication = Some(Replication::Sentinel { port: 26379, name: "main".to_owned() });
    (search.locks, search.kinds) = (vec!["lock".to_owned()], vec![FaultType::Failover]);
    let baseline = search.baseline().expect("the run succeeds");
    for _ in 0..25 {
        let run = search.attempt(&baseline, &search.plan(&baseline)[..1]).expect("the run succeeds");
        let seen = transcript(&run.outcome.log).concat();
        let is_down = |port| seen.contains(&format!("\nmaster main 127.0.0.1 {port}"));
        assert!(is_down(16379) && !is_down(16380), "{seen}");
    }
}

/// A lock on three servers survives a lost request or a restart without data, but both together lose an
/// update.
#[test]
fn a_majority_survives_a_lost_request_or_a_restart_but_not_both() {
    let mut search = with_lock_on(&[6380, 6381, 6382]);
    (search.setup.uses_model, search.kinds) = (true, vec![FaultType::Cut, FaultType::Restart]);
    let baseline = search.baseline().expect("the run without faults succeeds");
    let run = |faults: &[_]| search.attempt(&baseline, faults).expect("the run with faults succeeds");
    let (plan, forgets) = (search.plan(&baseline), InjectedFault::Restart { keeps_data: false });
    assert!(plan.iter().filter(|it| it.fault == forgets).all(|it| !run(&[*it]).judged.is_harmed()));
    let second_request =
        plan.iter().find(|it| it.place.to_string() == "w1:3").expect("the script sends a second request");
    let cut = run(&[*second_request]);
    assert!(!cut.judged.is_harmed(), "{:?}", cut.judged.findings);
    let pairs = search.second_faults(&baseline, &cut);
    assert!(pairs.iter().filter(|pair| pair[1].fault == forgets).any(|pair| loses_update(&run(pair))));
}

/// A pause loses an update if the lock has a time-out (ZooKeeper, etcd), but not if it is tied to a database
/// connection.
#[test]
fn long_sweep_locks_in_other_servers_run_in_virtual_time() {
    for (project, kind, port, lease) in [
        ("kazoo", ServerKind::Zookeeper, 2181, Some(10)),
        ("etcd3gw", ServerKind::Etcd, 2379, Some(30)),
        ("pals", ServerKind::Postgres, 5432, None),
        ("pymysqllock", ServerKind::Mysql, 3306, None),
    ] {
        let Some(program) = program(&format!("{project}/unfenced")).filter(|_| !is_missing(kind)) else {
            continue;
        };
        let mut search = pause_search(program);
        search.setup.servers.push((kind, port));
        search.setup.lines =
            LinePatterns::new(Some("^working"), Some("^stock"), None).expect("the patterns are valid");
        (search.lease, search.setup.stagger) = (lease.map(Span::from_secs), Span::from_millis(200));
        let paused = first_fault(search, FaultType::Pause);
        assert!(paused.was_injected(), "{project}");
        assert_eq!(loses_update(&paused), lease.is_some(), "{project}: {:?}", paused.judged.findings);
    }
}

#[test]
fn a_late_change_of_a_database_is_seen() {
    for (kind, port, client) in [
        (ServerKind::Postgres, 5432, "psql -h 127.0.0.1 -U postgres -c"),
        (ServerKind::Mysql, 3306, "mariadb -h 127.0.0.1 -P 3306 test -e"),
    ] {
        if is_missing(kind) {
            continue;
        }
        let mut search = pause_search(shell(&format!(
            r#"
until [ "$(ask "SET lock $$ NX EX 4")" = "+OK" ]; do sleep 0.5; done
sleep 0.1; {client} "insert into jobs values (1)"; ask "DEL lock"
"#
        )));
        search.setup.servers.push((kind, port));
        search.setup.before = Some(shell(&format!("{client} 'create table jobs (id int)'")));
        let findings = first_fault(search, FaultType::Pause).judged.findings;
        let late = ProgramFinding::LateStatement("insert into jobs values (1)".to_owned());
        assert!(findings.contains(&late), "{kind:?}: {findings:?}");
    }
}
