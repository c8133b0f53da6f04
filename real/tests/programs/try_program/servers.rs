//! Tests that the private servers of `fencepost try` behave as in production, and that each run finds them as the first did.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{CommandOutput, TempProject};
use crate::try_program::jobs::{ASK, unwrapped};

/// Defines `pg` and `my`, which run SQL and print its result. Any failure ends the script.
const CLIENTS: &str = r#"set -e
pg() { psql -XqAt -h db.test -U app shop -c "$1"; }
my() { mariadb --no-defaults -NB -h db.test -u app -pmade-up shop -e "$1"; }
"#;

fn try_scripts(before: &str, job: &str) -> CommandOutput {
    let project = TempProject::new();
    project.write("before.sh", format!("{CLIENTS}{before}"));
    project.write("job.sh", format!("{CLIENTS}{ASK}{job}"));
    unwrapped(project.command("try --no-fault --before").args(["bash before.sh", "--", "bash", "job.sh"]))
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd"]
fn row_security_applies_to_the_work_but_not_to_migrations() {
    let before = r#"pg "create table note (owner text); alter table note enable row level security, force row level security;
        create policy own on note using (owner = 'me'); insert into note values ('me'), ('other')""#;
    let job = r#"test "$(pg 'select count(*) from note')" = 1
pg 'do $$ begin perform pg_advisory_xact_lock(1); create extension if not exists pageinspect; end $$'
test "$(pg 'update note set owner = owner returning owner')" = me"#;
    try_scripts(before, job).expect(0, &["code 0 and code 0"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd"]
fn mariadb_has_system_tables_and_the_defaults_of_mysql() {
    let before = r#"my "create table town (name text); create procedure list() select 1; create user reader;
        create event tidy on schedule every 1 day starts '2037-01-01' do select 1""#;
    let job = r#"my "set names utf8mb4; call list(); insert into town values ('Łódź 東京')"
test "$(my 'select @@innodb_autoinc_lock_mode')" = 2"#;
    try_scripts(before, job).expect(0, &["they change town"]);
}

/// Checks that the first copy of each run finds the state that `read` printed at first, although it then changes it.
#[track_caller]
fn is_restored(read: &str, original: &str, change: &str) {
    let job = format!(r#"test "$(ask 'INCR n')" = :1 || exit 0; test "$({read})" = '{original}'; {change}"#);
    try_scripts("true", &job).expect(0, &["code 0 and code 0"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd"]
fn settings_and_privileges_of_postgresql_are_restored() {
    is_restored("pg 'show work_mem'", "4MB", r#"pg "alter database shop set work_mem = '5MB'""#);
    is_restored(
        "pg 'select count(*) from pg_default_acl'",
        "0",
        "pg 'alter default privileges grant select on tables to public'",
    );
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd"]
fn settings_of_mariadb_are_restored() {
    is_restored("my 'select @@max_error_count'", "64", "my 'set global max_error_count = 9'");
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd"]
fn settings_and_functions_of_redis_are_restored() {
    let cli = "redis-cli -h cache.test";
    is_restored(&format!("{cli} config get timeout | tail -1"), "0", "ask 'CONFIG SET timeout 900'");
    let library = r#"$'#!lua name=shop\nredis.register_function("one", function() return 1 end)'"#;
    is_restored(&format!("{cli} function list"), "", &format!("{cli} function load {library}"));
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd"]
fn a_large_redis_is_compared_and_restored_without_reading_it() {
    let cli = "redis-cli -h cache.test";
    let before = format!(
        "{cli} mset $(seq -f 'key%g 5' 2000); {cli} expire key1 900; {cli} xgroup create jobs all 0 mkstream; {cli} xadd jobs 1 a b"
    );
    let checks = format!(
        r#"test "$(ask 'INCR key7')" = :6 || exit 0; test "$({cli} ttl key1)" -gt 890
{cli} xreadgroup group all me streams jobs '>' | grep -qx b; ask 'DEL key1'; test "$({cli} eval "return redis.call('INCR', 'key9')" 0)" = 6
test -z "$({cli} info commandstats | grep cmdstat_keys)""#
    );
    try_scripts(&before, &checks).expect(0, &["code 0 and code 0", "they change jobs and key?"]);
    let flush = r#"test "$(ask 'GET key8')" = 5 || test "$(ask 'GET flushed')" = 1
ask 'EVAL "redis.call([[FLUSHALL]]) return redis.call([[SET]], [[flushed]], 1)" 0'"#;
    try_scripts(&before, flush).expect(0, &["code 0 and code 0", "they change db?"]);
}
