//! The keys of scenario files.

use super::{assert_none, with};
use fencepost::{RunEvent, RunRequest, ScenarioIndex, Seeds, Selection, StopFlag, SweepOptions, sweep};
use fencepost_explore::grid::RowSearch;
use fencepost_explore::search::SearchTarget;
use fencepost_explore::tolerance::Search;
use fencepost_scenario::keys::{self, QUANTILES};
use fencepost_sim::Runtime;
use toml::Table;

const BASE: &str = "
format = 2
title = 'Base'
length = '6s'
clients = { count = 3 }
workload = { hold = { min = '10ms', max = '1500ms' }, transport = 'datagram' }
variant.it = { lock = 'redis', settings = { ttl = '1s', persistence = 'aof-always', fencing = true } }
fault = [{ every = '1500ms', partition = { who = 'holder', hold = '1200ms' } }]
";

/// A lock that a constant error of a clock affects.
const BY_CLIENT_CLOCKS: &str = "{ lock = 'sql-lease', settings = { clock = 'client', ttl = '1s' } }";
const CUT_AND_PAUSE: &str = "[{ at = '1s', partition = { who = 'holder', from = 'servers', hold = '2s' } }, \
    { at = '1s', pause = { who = 'holder', hold = { min = '10ms', max = '2s' } } }]";

/// A list with one fault of this kind, which takes effect.
fn fault(kind: &str) -> String {
    let parameters = match kind {
        "kill" | "restart" | "power-cut" | "cancel" => "who = 'c1'",
        "evict" => "who = 'redis'",
        "disk-error" => "who = 'node-1', hold = '3s'",
        "corrupt" | "wipe" => "who = 'node-1'",
        "stall" => "who = 'redis', hold = '1s'",
        "pause" | "suspend" | "hang" | "partition" => "who = 'c1', hold = '3s'",
        "flap" => "who = 'c1', turn = '500ms', hold = '3s'",
        "delay" | "reorder" => "who = 'resource', by = '200ms', hold = '5s'",
        "loss" | "duplicate" => "who = 'resource', rate = '90%', hold = '5s'",
        "skew" => return "[{ skew = { who = 'redis', by = '1s' } }]".to_owned(),
        "backup" | "failover" | "delete-lock" | "flush" => "",
        "restore" => return "[{ at = '2s', backup = {} }, { at = '3s', restore = {} }]".to_owned(),
        "rolling-restart" => "gap = '1s'",
        "refuse-writes" => "hold = '3s'",
        "add-member" | "remove-member" | "replace-member" | "new-cluster" => "who = 'node-1'",
        "deploy" => "who = 'c1'",
        "jump" => "who = 'c1', by = '1s'",
        "drift" => "who = 'c1', ppm = 100000",
        "message" => return "[{ message = { kind = 'write', delay = '1s' } }]".to_owned(),
        _ => panic!("the fault `{kind}` needs a sample"),
    };
    format!("[{{ at = '200ms', {kind} = {{ {parameters} }} }}]")
}

/// The path of a table in the file, and the file in which its keys are changed.
fn place(table: &str, base: &Table) -> (String, Table) {
    let timed = |timing: &str| {
        with(base, "fault", &format!("[{{ {timing}, pause = {{ who = 'c1', hold = '1s' }} }}]"))
    };
    let name = table.trim_matches(['[', ']']).split(" = ").next().unwrap_or(table);
    match name {
        "the top of the file" => (String::new(), base.clone()),
        "variant.NAME" => ("variant.it.".to_owned(), base.clone()),
        "a distribution" => ("workload.hold.".to_owned(), base.clone()),
        "network.links" => {
            let link = "[{ from = 'c1', to = 'resource', latency = '50ms' }]";
            ("network.links.".to_owned(), with(base, "network.links", link))
        }
        "disk.machines" => {
            let disk = "[{ name = 'redis', sync = '50ms' }]";
            ("disk.machines.".to_owned(), with(base, "disk.machines", disk))
        }
        "fault" => ("fault.".to_owned(), timed("at = '1s'")),
        "on" => ("fault.on.".to_owned(), timed("on = { event = 'acquired' }")),
        "at-point" => ("fault.at-point.".to_owned(), timed("at-point = { kind = 'send' }")),
        _ if table.contains(" = ") => (format!("fault.{name}."), with(base, "fault", &fault(name))),
        _ => (format!("{name}."), base.clone()),
    }
}

/// Changes of the file, each a path and a value, after which a key can be changed.
fn preparation(path: &str) -> &'static [(&'static str, &'static str)] {
    match path {
        "lock" | "settings" => &[("variant.it", "{}"), ("lock", "'redis'")],
        "within" => &[("variant.it.settings.reserve", "'100ms'"), ("clock.drift", "100000")],
        "clients.names" => &[("clients.count", "")],
        "variant.it.lock" => &[("variant.it.settings", "")],
        "variant.it.commit" => &[("workload.transport", "")],
        "workload.transport" => &[("fault", "[{ message = { kind = 'write', lose = true } }]")],
        "network.retransmit" | "network.give-up" => &[("workload.transport", "")],
        "variant.it.gate" | "expect.may-break" => {
            &[("workload.obeys-deadline", "false"), ("workload.hold", "'2s'")]
        }
        "workload.skip-idle" => &[("variant.it.settings.ttl", "'30s'"), ("workload.hold", "'9s'")],
        "workload.early-timer" => &[(
            "fault",
            "[{ at-point = { kind = 'send', message = 'write' }, pause = { who = 'clients', hold = '2s' } }]",
        )],
        "expect.promised" => {
            &[("variant.it", "{ lock = 'always' }"), ("expect.may-break", "['exclusive-belief']")]
        }
        "search.measures" => &[("fault", CUT_AND_PAUSE)],
        "fault.skew.by" => &[("variant.it", BY_CLIENT_CLOCKS), ("fault.skew.who", "'c1'")],
        _ if is_about_files(path) => {
            &[("variant.it", "{ lock = 'with-files' }"), ("workload.hold", "'100ms'"), ("length", "'2s'")]
        }
        "fault.failover.demote" => &[("variant.it", "{ lock = 'redis-failover' }"), ("fault.at", "'3s'")],
        "fault.only" => &[("variant.other", "{ lock = 'none' }")],
        "fault.deploy.servers" => &[("variant.it", "{ lock = 'redlock' }")],
        _ if is_about_servers(path) => &[("variant.it", "{ lock = 'raft' }"), ("fault.at", "'3s'")],
        "clock.skew" => &[("variant.it", BY_CLIENT_CLOCKS)],
        "fault.every" | "fault.on" | "fault.at-point" => &[("fault.at", "")],
        "fault.message.lose" | "fault.message.duplicate" => &[("fault.message.delay", "")],
        "fault.evict.who" | "fault.stall.who" => &[("variant.it", "{ lock = 'redlock' }")],
        _ => &[],
    }
}

fn is_about_files(path: &str) -> bool {
    fencepost::model::FaultKind::OF_FILES.iter().any(|kind| path.split('.').nth(1) == Some(kind.word()))
}

/// Whether the key belongs to an operation on servers.
fn is_about_servers(path: &str) -> bool {
    let kind = path.split('.').nth(1).and_then(fencepost::model::FaultKind::of);
    kind.is_some_and(|kind| kind.is_operation() && kind.word() != "deploy")
}

/// Two values for a key; an empty one leaves it out.
fn values(path: &str) -> [&'static str; 2] {
    let key = path.rsplit('.').next().unwrap_or(path);
    match (path, key) {
        ("fault.evict.who" | "fault.stall.who", _) => ["'node-1'", "'node-2'"],
        (_, "only") => ["['it']", "['other']"],
        (_, "servers") => ["", "['node-1']"],
        (_, "lock-name" | "identity") => ["", "'other'"],
        (_, "demote" | "raise-tokens" | "full" | "opposed") => ["false", "true"],
        (_, "who") if is_about_files(path) || is_about_servers(path) => ["'node-1'", "'node-2'"],
        ("network.links", _) => ["", "[{ from = 'c1', to = 'resource', latency = '50ms' }]"],
        ("disk.machines", _) => ["", "[{ name = 'redis', sync = '50ms' }]"],
        ("disk.machines.name", _) => ["'redis'", "'c1'"],
        ("network.links.from", _) => ["'c1'", "'c2'"],
        ("network.links.to", _) => ["'redis'", "'resource'"],
        ("workload.first-work-ends", _) => ["", "'3s'"],
        ("workload.lock", _) => ["'a'", "'b'"],
        ("workload.locks" | "workload.takes", _) => ["", "['a', 'b']"],
        ("variant.it.workload", _) => ["", "{ hold = '7ms' }"],
        ("variant.it.fault", _) => {
            ["", "[{ every = '900ms', partition = { who = 'holder', hold = '1200ms' } }]"]
        }
        ("fault.at-point.kind", _) => ["'send'", "'deliver'"],
        ("fault.on", _) => ["{ event = 'acquired' }", "{ event = 'released' }"],
        ("fault.at-point", _) => ["{ kind = 'send' }", "{ kind = 'deliver' }"],
        (
            _,
            "seeds" | "seeds-max" | "count" | "owners-per-client" | "per-owner" | "nth" | "effort" | "seed",
        ) => ["1", "2"],
        (_, "measures") => ["", "'pause'"],
        (_, "crowds-up-to") => ["", "5"],
        (_, "jobs-per-second") => ["", "1000"],
        ("variant.it.floor", _) => ["", "{ outage = '1ms' }"],
        ("floor.outage" | "floor.wait", _) => ["", "'1ms'"],
        (_, "format") => ["2", "3"],
        (_, "title" | "about" | "cure") => ["'one'", "'another'"],
        (_, "lock") => ["'redis'", "'redlock'"],
        (_, "settings") => ["{ ttl = '1s' }", "{ ttl = '300ms' }"],
        (_, "locks") => ["", "['none']"],
        (_, "lock-list") => ["", "'four-locks'"],
        (_, "variant") => ["{ redis = {} }", "{ redlock = {} }"],
        (_, "within") => ["", "'claims'"],
        (_, "drawn-as") => ["", "'other@7'"],
        (_, "names") => ["['c1', 'c2']", "['c1', 'c3']"],
        (_, "use") => ["'register'", "'counter'"],
        (_, "transport") => ["'stream'", "'datagram'"],
        (_, "defects") => ["", "['setnx-then-expire']"],
        (_, "gate") => ["'none'", "'token'"],
        (_, "provider") => ["", "'none'"],
        (_, "commit") => ["", "'after-release'"],
        (_, "steps" | "bytes") => ["", "50"],
        (_, "always") => ["", "['lease-expires']"],
        (_, "sometimes") => ["", "['failover']"],
        (_, "broken") => ["", "{ it = ['fencing'] }"],
        (_, "promised") => ["", "['exclusive-belief']"],
        (_, "may-break") => ["", "{ it = ['exclusive-effect', 'no-lost-update'] }"],
        (_, "who" | "client") => ["'c1'", "'c2'"],
        (_, "from") => ["'redis'", "'resource'"],
        (_, "shape") => ["'two-sides'", "'bridge'"],
        (_, "owner") => ["'c1.1'", "'c2.1'"],
        (_, "event") => ["'acquired'", "'released'"],
        (_, "kind" | "message") => ["'read'", "'write'"],
        (_, "direction") => ["'to'", "'from'"],
        (_, "ordered" | "obeys-deadline" | "skip-idle" | "early-timer" | "background") => ["false", "true"],
        (_, "readers" | "ask-status" | "rate") => ["'10%'", "'90%'"],
        (_, "drift" | "ppm") => ["100000", "200000"],
        ("workload.hold.max", _) | (_, "length" | "progress-bound" | "every") => ["'2s'", "'3s'"],
        _ if QUANTILES.iter().any(|(quantile, _)| quantile.name == key) => ["'20ms'", "'1s'"],
        _ => ["'20ms'", "'700ms'"],
    }
}

/// The results of a scenario, and the keys that it names as unused.
fn outcome(file: &Table) -> (String, Vec<String>) {
    let text = file.to_string();
    let with_files = crate::services::template::system().tolerating_corruption().tolerating_wipe();
    let catalogue = fencepost::catalogue()
        .with("with-files", with_files)
        .with_scenario("mine/keys.toml", text.clone().leak());
    let selection =
        Selection::resolve(&catalogue, &ScenarioIndex::built_in(&catalogue), &RunRequest::of(&["mine"]));
    let selection = selection.unwrap_or_else(|refused| panic!("{text}\n{refused}"));
    let scenario = &selection.scenarios[0].scenario;
    let mut result = format!(
        "{:?}",
        (
            &scenario.title,
            &scenario.about,
            &scenario.cure,
            scenario.expect.unasked_of(&scenario.variants[0]),
            scenario.expect.may_violate("it", "keeps-serving"),
            scenario.expect.accepted_margin,
            scenario.largest_crowd
        )
    );
    if file.contains_key("search") {
        let (target, stop) =
            (SearchTarget::new(&catalogue, scenario, "it", Runtime::best()).unwrap(), StopFlag::new());
        let findings = RowSearch::run(&target, Search::of_scenario(&target, &stop)).findings;
        result += &format!("{:?}", (findings.runs, findings.virtual_time));
    }
    let (mut named, options) =
        (Vec::new(), SweepOptions { seeds: Some(Seeds::first(3)), ..SweepOptions::default() });
    sweep(&catalogue, &selection, options, &StopFlag::new(), &mut |event| {
        let RunEvent::Row(row) = event else { return };
        assert_eq!(row.tally.first_crash, None, "{text}");
        result +=
            &format!("{:?}", (row.declared, row.tally.runs, row.tally.digest, &row.opinions, &row.sights));
        result += &format!("{:?}", row.shortfalls);
        named.extend(row.unused.iter().map(|unused| unused.key.clone()));
    });
    (result, named)
}

#[test]
#[ignore = "needs the gate"]
fn every_key_of_a_scenario_has_an_effect_or_is_named() {
    let (base, mut silent, mut count): (Table, _, _) = (BASE.parse().unwrap(), Vec::new(), 0);
    for table in keys::tables() {
        let (prefix, file) = place(table.name, &base);
        for key in table.keys {
            let path = format!("{prefix}{}", key.name);
            let file =
                preparation(&path).iter().fold(file.clone(), |file, (path, text)| with(&file, path, text));
            let [one, other] = match key.table() {
                // A kind of fault is compared with a run without it.
                Some(_) if prefix == "fault." && keys::fault_kinds().contains(&key.name) => {
                    [with(&file, "fault", ""), with(&file, "fault", &fault(key.name))]
                }
                // These need a second file or a library's bug, and have tests of their own.
                _ if matches!(key.name, "follows" | "known-bugs") => continue,
                // The keys inside a table have their own turn.
                Some(_) if prefix.is_empty() && key.name != "variant" => continue,
                _ if matches!(key.name, "lose" | "duplicate") => {
                    [with(&file, "fault", ""), with(&file, &path, "true")]
                }
                _ => values(&path).map(|text| with(&file, &path, text)),
            };
            let ((before, _), (after, named)) = (outcome(&one), outcome(&other));
            silent.extend((before == after && !named.iter().any(|it| it == key.name)).then_some(path));
            count += 1;
        }
    }
    println!("{count} keys");
    assert!(count > 100, "only {count} keys were found");
    assert_none(&silent);
}
