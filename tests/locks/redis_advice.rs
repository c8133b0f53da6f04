//! Gives a real Redis the settings that fencepost prints, and holds the result against the model.

use crate::support::{TempProject, sleep_millis};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::process::{Child, Command, Stdio};

const GRANTED: &str = "+OK";
const DIRECTIVES: [&str; 3] = ["appendonly ", "appendfsync ", "maxmemory-policy "];

struct RealRedis {
    process: Child,
    connection: BufReader<UnixStream>,
}

impl RealRedis {
    fn start(project: &TempProject, settings: &[String]) -> RealRedis {
        project.write("redis.conf", format!("port 0\nunixsocket socket\n{}\n", settings.join("\n")));
        let mut command = Command::new("redis-server");
        command.arg("./redis.conf").current_dir(project.path(".")).stdout(Stdio::null());
        let process = command.spawn().unwrap();
        let wait = || sleep_millis(20);
        let connect = |_| UnixStream::connect(project.path("socket")).inspect_err(|_| wait()).ok();
        let connection = BufReader::new((0..500).find_map(connect).expect("redis-server starts"));
        let mut server = RealRedis { process, connection };
        while server.ask("GET nothing").starts_with("-LOADING") {
            wait();
        }
        server
    }

    fn ask(&mut self, command: &str) -> String {
        self.connection.get_mut().write_all(format!("{command}\r\n").as_bytes()).unwrap();
        let mut reply = String::new();
        self.connection.read_line(&mut reply).unwrap();
        reply.trim_end().to_owned()
    }

    fn grants(&mut self) -> bool {
        self.ask("SET orders mine NX PX 600000") == GRANTED
    }
}

impl Drop for RealRedis {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

/// The settings of Redis that a text has between backticks.
fn settings_in(text: &str) -> Vec<String> {
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    let quoted = text.split('`').skip(1).step_by(2);
    quoted.filter(|it| DIRECTIVES.iter().any(|name| it.starts_with(name))).map(str::to_owned).collect()
}

fn grants_twice_after(stop: impl FnOnce(&mut RealRedis), settings: &[String]) -> bool {
    let project = TempProject::new();
    let mut first = RealRedis::start(&project, settings);
    assert!(first.grants());
    stop(&mut first);
    drop(first);
    RealRedis::start(&project, settings).grants()
}

fn grants_twice_after_kill(settings: &[String]) -> bool {
    grants_twice_after(|server| assert!(!server.grants()), settings)
}

fn grants_twice_when_full(settings: &[String]) -> bool {
    let project = TempProject::new();
    let mut server = RealRedis::start(&project, settings);
    assert!(server.grants());
    server.ask("CONFIG SET maxmemory 1");
    server.ask("SET cached value");
    server.ask("CONFIG SET maxmemory 0");
    server.grants()
}

fn model_grants_twice(settings: &str, fault: &str) -> bool {
    let project = TempProject::new();
    let head = "title = 't'\nseeds = 3\nlength = '5s'\nlock = 'redis'\nworkload.hold = '2s'";
    let fault = format!("fault = [{{ on = {{ event = 'acquired', after = '50ms' }}, {fault} }}]");
    project.write("s.toml", format!("{head}\nsettings = {{ {settings} }}\n{fault}"));
    let output = project.run("run s.toml");
    let grants_twice = output.stdout.contains("exclusive-grant");
    // A refused file or a fault without effect must not pass for a safe lock.
    output.expect(i32::from(grants_twice), &[if grants_twice { "UNEXPECTED" } else { "nothing broke" }]);
    grants_twice
}

#[test]
#[ignore = "needs redis-server"]
fn each_printed_persistence_keeps_the_lock_of_a_killed_redis() {
    let kill = "kill = { who = 'server', restart-after = '10ms' }";
    for word in ["aof-always", "aof-everysec"] {
        let printed = settings_in(&TempProject::new().run(&format!("explain {word}")).expect(0, &[]));
        assert!(!grants_twice_after_kill(&printed), "{printed:?}");
        assert!(!model_grants_twice(&format!("persistence = '{word}'"), kill));
        let half = Vec::from_iter(printed.into_iter().filter(|it| !it.starts_with("appendonly")));
        assert!(!half.is_empty() && grants_twice_after_kill(&half), "{half:?}");
    }
    assert!(grants_twice_after_kill(&[]) && model_grants_twice("", kill));
}

#[test]
#[ignore = "needs redis-server"]
fn a_default_redis_keeps_its_lock_if_it_is_stopped_cleanly() {
    assert!(!grants_twice_after(|server| assert_eq!(server.ask("SHUTDOWN"), ""), &[]));
}

#[test]
#[ignore = "needs redis-server"]
fn the_settings_in_an_answer_keep_the_lock_and_each_policy_of_eviction_loses_it() {
    let printed = settings_in(&TempProject::new().run("compare redis --lease 1s").expect(0, &[]));
    assert!(DIRECTIVES.iter().all(|name| printed.iter().any(|it| it.starts_with(name))), "{printed:?}");
    assert!(!grants_twice_after_kill(&printed) && !grants_twice_when_full(&printed));

    let of_expiring = ["volatile-random", "volatile-lru", "volatile-lfu", "volatile-ttl"];
    for policy in of_expiring.into_iter().chain(["allkeys-random", "allkeys-lru", "allkeys-lfu"]) {
        assert!(grants_twice_when_full(&[format!("maxmemory-policy {policy}")]), "{policy}");
        assert!(
            model_grants_twice(&format!("eviction = '{policy}'"), "evict = { who = 'server' }"),
            "{policy}"
        );
    }
}
