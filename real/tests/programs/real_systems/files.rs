//! System files: how they are named, what is wrong in them, and that stored runs, parts and pages work with them.

use super::{system_file, toy, unwrapped};

#[test]
#[ignore = "needs tracing, examples"]
fn a_system_joins_any_scenario_and_is_found_again_by_its_name() {
    let project = toy("none", "");
    std::fs::rename(project.path("systems"), project.path("elsewhere")).unwrap();
    let run = "run without-faults --seeds 2 --lock raft,elsewhere/toy.toml";
    project
        .run(&format!("{run} --out whole --html page.html"))
        .expect(0, &["raft", "real-toy", "real-toy-fenced"]);
    let page = project.read("page.html");
    assert!(page.contains("real-toy") && !page.contains("he servers are "));
    project.run("replay without-faults/real-toy-fenced@1").expect(0, &["repeats exactly"]);
    project.run("run without-faults/real-toy --seeds 1 --lock real-toy").expect(0, &["1 result as expected"]);
    for part in 1..=2 {
        project.run(&format!("{run} --partition {part}/2 --out part-{part}")).expect(0, &[]);
    }
    project.run("merge part-1 part-2 --out merged").expect(0, &["8 runs"]);
    project.write("elsewhere/toy.toml", system_file("client-crashes"));
    project.run(&format!("{run} --against whole")).expect(1, &["well-behaved"]);
}

#[test]
fn a_mistake_in_the_file_is_named_before_anything_runs() {
    let project = toy("none", "");
    for (old, new, message) in [
        ("format = 1", "format = 4", "newer than this fencepost"),
        ("tokens", "token", "unknown field `token`"),
        ("servers = 1", "servers = 0", "0 servers are not possible"),
        ("servers = 1", "servers = 99999999999", "at most 32"),
        ("{hosts}", "{node-2}", "`{node-2}` is no placeholder"),
        ("'ready at'", "' '", "this text is empty"),
        ("tokens = true", "settle = 'soon'", "this is no time"),
        ("tokens = true", "files.'../outside' = ''", "not in the server's folder"),
        ("tokens = true", "others.client = { servers = 1, server = 'true' }", "already names a target"),
        ("tokens = true", "promises = []", "this promises nothing"),
        ("tokens = true", "promises = ['fencing']", "`fencing` needs tokens"),
        ("tokens = true", "promises = ['fair']", "choose from `exclusive-belief`"),
        ("tokens = true", "tolerates = ['evict']", "cannot tolerate this"),
        ("tokens = true", "prepare = 'touch {nowhere}'", "`{nowhere}` is no placeholder"),
    ] {
        project.write("systems/toy.toml", system_file("none").replace(old, new));
        project.run("run pause --lock systems/toy.toml").expect(254, &[message, "systems/toy.toml"]);
    }
    project.run("run pause --lock redis").expect(0, &["`systems/toy.toml` has a mistake"]);
    project.run("run pause --lock systems/gone.toml").expect(254, &["`systems/gone.toml` cannot be read"]);
}

#[test]
#[ignore = "needs tracing, examples"]
fn a_system_that_does_not_start_is_unclear() {
    for (old, new, reason) in [
        ("python3 -S toy.py server", "no-such-server", "no-such-server: not found"),
        (
            "tokens = true",
            "build = 'echo broken; false'",
            "`build` failed (exit status: 1). Last lines: `broken`",
        ),
        (
            "tokens = true",
            "prepare = 'echo no room; false'",
            "the command `prepare` on node-1 ended with code 1. Last lines: `no room`",
        ),
        ("tokens = true", "prepare = 'sleep 1000'", "the command `prepare` on node-1 did not end"),
        ("'ready at'", "'leads'", "no server printed `leads`"),
        ("tokens = true", "", "lacks `tokens = true`"),
        ("python3 -S toy.py client", "sleep 1000 #", "the client did not answer"),
    ] {
        let project = toy("none", "");
        project.write("systems/toy.toml", system_file("none").replace(old, new));
        for command in ["run case", "explore case --runs 1", "replay case/toy@0"] {
            let text = unwrapped(&project.run(command).expect(2, &[]));
            assert!(text.contains("the system did not start") && text.contains(reason), "{command}: {text}");
        }
    }
}

#[test]
#[ignore = "needs tracing, examples"]
fn the_log_has_the_warm_up_also_if_that_fails() {
    let project = toy("none", "");
    project.run("replay case/toy@0 --log").expect(0, &["(warm-up) ready at", "\"lock\":\"warm-up\""]);
    project.write("systems/toy.toml", system_file("none").replace("'ready at'", "'leads'"));
    project.run("replay case/toy@0 --log").expect(2, &["(warm-up) ready at"]);
}

#[test]
#[ignore = "needs shell"]
fn a_missing_program_gets_the_command_that_installs_it() {
    let project = toy("none", "");
    let needs =
        "needs.'/bin/s[h]' = 'never'\nneeds.'nowhere sh' = 'never'\nneeds.'toyd /opt/*/toyd' = 'get toyd'";
    project.write("systems/toy.toml", format!("{}{needs}", system_file("none")));
    for command in ["run case", "verify case"] {
        let text = unwrapped(&project.run(command).expect(2, &[]));
        assert!(text.contains("`toyd` is missing; install it with `get toyd`"), "{text}");
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn all_runs_begin_with_the_same_prepared_folder() {
    let project =
        toy("none", "settings.keeps-data = false\n[[fault]]\nat = '1s'\nrestart = { who = 'node-1' }");
    let prepare =
        "files.own = '{host}'\nprepare = 'cd {folder}; mkdir -m 700 data; od -An -N8 /dev/urandom > data/id'";
    let show = "(cd {folder}; echo has $(cat own data/id; stat -c %a data); rm -r data); python3";
    let file = system_file("none").replace("server = 'python3", &format!("server = '{show}"));
    project.write("systems/toy.toml", file + prepare);
    let shown = |seed| {
        let log = project.run(&format!("replay case/toy@{seed} --log")).stdout;
        Vec::from_iter(log.lines().filter_map(|line| Some(line.split_once("has 10.")?.1.to_owned())))
    };
    let first = shown(0);
    assert!(first.len() >= 2 && first[0].ends_with(" 700") && first[0].len() > 30, "{first:?}");
    assert!(first.iter().chain(&shown(1)).all(|it| *it == first[0]), "{first:?}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_system_that_needs_the_real_user_and_tmp_gets_them() {
    let (project, other) = (toy("none", ""), tempfile::tempdir_in("/tmp").unwrap());
    let user = std::os::unix::fs::MetadataExt::uid(&other.path().metadata().unwrap());
    project.write(
        "systems/check.sh",
        format!("test $(id -u) = {user} -a -d {0} -a ! -w {0}", other.path().display()),
    );
    project.write("systems/toy.toml", system_file("none").replace("server = '", "server = 'sh check.sh && "));
    project.run("run case").expect(0, &[]);
}
