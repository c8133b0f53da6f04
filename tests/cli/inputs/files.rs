//! Tests encodings, size limits, bare numbers and logs of pauses.

use crate::support::{CATALOGUE, TempProject};
use fencepost_jobfile::LoadedJob;
use fencepost_jobfile::parse_job;
use fencepost_model::Span;

const JOB: &str = "lock = { preset = 'redis-py', timeout = 10 }\n";

fn utf_16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").replace('\n', "\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn every_toml_file_may_be_utf_16() {
    let project = TempProject::new();
    project.write("a.toml", utf_16(&format!("title = 'Für Bestellungen'\n{}", super::BROKEN)));
    project.write(".config/fencepost.toml", utf_16("[profile.default]\nseeds = 3\nstore = false\n"));
    project.run("run a.toml").expect(1, &["Für Bestellungen", "3 runs"]);
    project.run("run a.toml --accept-weaker").expect(0, &["Accepted"]);
    project.write("lock.toml", utf_16(JOB));
    let job = LoadedJob::read(&CATALOGUE.vocabulary(), &project.path("lock.toml")).unwrap();
    assert_eq!(job.file.locks[0].variant.lease(), Some(Span::from_secs(10)));
}

#[test]
#[ignore = "needs tracing"]
fn a_try_file_may_be_utf_16() {
    let project = TempProject::new();
    project.write("try.toml", utf_16("program = ['no-such-program']\n"));
    project.run("try try.toml").expect(254, &["no-such-program"]);
}

#[test]
#[cfg(unix)]
fn a_file_without_an_end_is_refused() {
    let project = TempProject::new();
    for link in ["zero/a.toml", ".config/fencepost.toml"] {
        std::fs::create_dir(project.path(link).with_file_name("")).unwrap();
        std::os::unix::fs::symlink("/dev/zero", project.path(link)).unwrap();
    }
    for args in ["try /dev/zero", "run trivial"] {
        project.run(args).expect(254, &["cannot be read", "it is too long"]);
    }
    std::fs::remove_file(project.path(".config/fencepost.toml")).unwrap();
    project.run("run zero").expect(254, &["it is too long"]);
}

#[test]
fn a_pasted_character_is_named() {
    let project = TempProject::new();
    project.write("a.toml", "title\u{a0}= 'a'\n");
    project.write(".config/fencepost.toml", "[profile.default]\nformat = “json”\n");
    for args in ["replay a.toml", "compare a.toml", "try a.toml"] {
        project.run(args).expect(254, &["no-break space"]);
    }
    project.run("run trivial").expect(254, &["curly quotes"]);
}

#[test]
fn a_slip_in_a_plan_is_refused() {
    let project = TempProject::new();
    let plan = project.run("replay smoke/redis@0 --plan").stdout;
    for (right, wrong, cause) in [
        (r#""role": "client""#, r#""role": "Client""#, "`c1` with the role `client`"),
        (r#""ttl""#, r#""TTL""#, "did you mean `ttl`?"),
        (r#""noeviction""#, r#""NoEviction""#, "`eviction` cannot be"),
    ] {
        project.write("plan.json", utf_16(&plan.replacen(right, wrong, 1)));
        project.run("replay plan.json").expect(254, &[cause]);
    }
}

#[test]
fn a_try_file_needs_a_program() {
    let project = TempProject::new();
    project.write("try.toml", "copies = 2\n");
    project.run("try try.toml").expect(254, &["`try.toml` names no program"]);
}

/// The units come from the descriptions of the options, so a change of wording must not change them.
#[test]
fn bare_numbers_have_the_units_of_their_libraries() {
    let vocabulary = CATALOGUE.vocabulary();
    let read = |preset: &str, option: &str, number: u64| {
        let text = format!("lock = {{ preset = '{preset}', {option} = {number} }}");
        let file = parse_job("lock.toml", &text, &vocabulary, &|_| unreachable!("it names no log"));
        file.map(|mut file| file.locks.remove(0).variant.preset.expect("a preset").options.span(option))
            .map_err(|it| it.to_string())
    };
    for (number, preset, options) in [
        (20, "redis-py", "timeout sleep blocking_timeout socket_timeout base cap"),
        (20, "python-redis-lock", "expire"),
        (20, "etcd-mutex", "WithTTL"),
        (20, "filelock", "poll_interval"),
        (20, "pymysqllock", "refresh_interval_secs wait_timeout"),
        (20_000, "redisson-rlock", "lockWatchdogTimeout timeout slavesSyncTimeout"),
        (20_000, "node-redlock", "duration retryDelay retryJitter commandTimeout"),
        (20_000, "curator-mutex", "sessionTimeoutMs connectionTimeoutMs tickTime"),
        (20_000, "pg-advisory-lock", "idle_session_timeout idle_in_transaction_session_timeout"),
        (20_000, "shedlock", "lockAtMostFor lockAtLeastFor"),
        (20_000, "spring-jdbc", "timeToLive"),
    ] {
        for option in options.split(' ') {
            assert_eq!(read(preset, option, number), Ok(Span::from_secs(20)), "{preset}: {option}");
        }
    }
    for (preset, option) in [("redisson-rlock", "leaseTime"), ("redsync", "WithExpiry")] {
        assert!(read(preset, option, 20).is_err_and(|error| error.contains("needs a unit")), "{option}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn a_pause_that_cannot_be_read_is_never_a_yes() {
    let project = TempProject::new();
    let lock = "lock = 'coordinator'\nsettings.ttl = '3s'\nfloor.outage = '1m'\n\
                [environment]\npause.from = 'gc.log'\nholds.max = '1s'";
    project.write("lock.toml", lock);
    let pause = "[1.000s][info][gc] GC(0) Pause Full (System.gc()) 24M->4M(256M)";
    project.write("gc.log", format!("{pause} 5.000ms\r{pause} 12345.6"));
    let answer = ["pause (5ms): not guaranteed", "1 line that may report a pause could not be read"];
    project.run("compare lock.toml").expect(0, &answer);
}
