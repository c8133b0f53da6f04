//! Reading valid scenario files.

use crate::{error_text, scenario};
use fencepost_model::{Gate, Span, property_name};
use fencepost_scenario::keys;

#[test]
fn a_title_and_a_lock_are_enough() {
    let scenario = scenario("title = \"the least\"\nlocks = [\"redis\", \"none\"]\n");
    let names: Vec<&str> = scenario.variants.iter().map(|variant| variant.name.as_str()).collect();
    assert_eq!(names, ["redis", "none"], "in the order of the file");
    assert_eq!((scenario.seeds, scenario.title.as_str()), (100, "the least"));
    assert!(scenario.expect.broken.is_empty() && scenario.expect.may_break.is_empty(), "nothing may break");
    let plan = scenario.plan("redis", 0);
    let machines: Vec<&str> = plan.machines.iter().map(|machine| machine.name.as_str()).collect();
    assert_eq!(machines, ["redis", "c1", "c2", "c3", "c4", "c5", "resource"], "servers come first");
    assert!(plan.machines.iter().all(|machine| machine.ppm == 0 && machine.wall_offset == 0));
    assert_eq!(plan.workload.name, "register", "the first of the vocabulary");
    assert_eq!(plan.length, Span::from_secs(60));
}

#[test]
fn variants_keep_the_order_of_the_file_and_default_to_the_lock_of_their_name() {
    let scenario = scenario(
        r#"
        title = "t"
        [variant.zebra]
        lock = "redis"
        settings = { ttl = "2s", fencing = true, drift-allowance = "300ppm", persistence = "aof-always" }
        defects = ["blind-delete"]
        gate = "token-seq"
        [variant.cluster]
        settings = { nodes = 5 }
        [variant.ant]
        lock = "none"
        "#,
    );
    let names: Vec<&str> = scenario.variants.iter().map(|variant| variant.name.as_str()).collect();
    assert_eq!(names, ["zebra", "cluster", "ant"]);
    let zebra = &scenario.variants[0];
    assert_eq!(zebra.settings.span("ttl"), Span::from_secs(2));
    assert_eq!(zebra.settings.number("drift-allowance"), 300);
    assert_eq!(zebra.settings.word("persistence"), "aof-always");
    assert_eq!(zebra.settings.span("reserve"), Span::ZERO, "the rest are defaults");
    assert_eq!((zebra.gate, zebra.defects.as_slice()), (Gate::TokenSeq, &["blind-delete".to_owned()][..]));
    assert!(zebra.offers(property_name::FENCING));
    assert!(!scenario.variants[2].offers(property_name::FENCING));
}

#[test]
fn expectations_are_found_by_variant_with_their_lines() {
    let scenario = scenario(
        "title = \"t\"\nlocks = [\"redis\", \"none\"]\n\n[expect]\nalways = [\n  \"exclusive-grant\",\n  \"progress\",\n]\n\
         [expect.broken]\nnone = [\"exclusive-belief\"]\n[expect.may-break]\nredis = [\"progress\"]\n",
    );
    let expect = &scenario.expect;
    assert!(expect.must_violate("none", "exclusive-belief"));
    assert!(expect.may_violate("none", "exclusive-belief"));
    assert!(!expect.may_violate("redis", "exclusive-belief"));
    assert!(expect.may_violate("redis", "progress") && !expect.must_violate("redis", "progress"));
    assert!(!expect.may_violate("none", "progress") && expect.may_violate("redis", "progress"));
    assert_eq!(expect.line_of("none", "exclusive-belief"), 10);
    assert_eq!(expect.line_of("redis", "progress"), 12, "its own entry");
    assert_eq!(expect.line_of("none", "progress"), 7, "that of always");
    assert_eq!(expect.line_of("none", "fencing"), 4, "the table");
}

#[test]
fn a_role_that_a_variant_lacks_is_no_mistake_but_an_unknown_word_is() {
    let fault = "[[fault]]\nat = \"5s\"\nkill = { who = \"store\" }\n";
    scenario(&format!("title = \"t\"\nlocks = [\"none\"]\n{fault}"));
    let text = error_text(&format!("title = \"t\"\nlocks = [\"none\"]\n{}", fault.replace("store", "redis")));
    assert!(text.contains("unknown target `redis`"), "no variant has this machine: {text}");
}

#[test]
fn a_machine_of_a_broken_variant_is_not_called_unknown() {
    let text = error_text(
        "title = \"t\"\n[variant.v]\nlock = 1\n[[fault]]\nat = \"5s\"\nkill = { who = \"redis\" }\n\
         [expect.broken]\nv = [\"progress\"]\n",
    );
    assert_eq!(text.matches("error[").count(), 1, "{text}");
}

#[test]
fn a_broken_setting_makes_no_second_mistake_of_the_gate() {
    let text = error_text(
        "title = \"t\"\n[variant.v]\nlock = \"redis\"\nsettings = { fencing = \"yes\" }\ngate = \"token\"\n\
         [expect.may-break]\nv = [\"fencing\"]\n",
    );
    assert_eq!(text.matches("error[").count(), 1, "{text}");
}

#[test]
fn the_manual_names_every_key() {
    crate::manual::assert_names_every_key("scenarios.md", &keys::tables());
}

#[test]
fn variants_without_a_lock_inherit_the_lock_and_settings_of_the_file() {
    let top = "title = 't'\nlock = 'redis'\nsettings = { ttl = '7s', fencing = true }\n";
    let short = "[variant.a]\n[variant.b]\nsettings = { ttl = '3s' }\n[variant.c]\nlock = 'redis'";
    let long = "title = 't'
        variant.a = { lock = 'redis', settings = { ttl = '7s', fencing = true } }
        variant.b = { lock = 'redis', settings = { ttl = '3s', fencing = true } }
        variant.c = { lock = 'redis' }";
    for name in ["a", "b", "c"] {
        assert_eq!(scenario(&format!("{top}{short}")).plan(name, 1), scenario(long).plan(name, 1));
    }
    assert!(error_text(&format!("{top}[variant.none]")).contains("could mean `none` or `redis`"));
    assert!(error_text(&format!("{top}locks = ['none']")).contains("no variant uses this lock"));
    assert!(error_text("title = 't'\nsettings = {}\nvariant.a.lock = 'redis'").contains("needs `lock`"));
}

#[test]
fn settings_apply_to_every_listed_lock() {
    let top = "title = 't'\nsettings = { ttl = '7s' }\n";
    let long = scenario("title = 't'\nvariant.redis.settings.ttl = '7s'");
    for locks in ["locks = ['redis']", "[variant.redis]"] {
        assert_eq!(scenario(&format!("{top}{locks}")).plan("redis", 1), long.plan("redis", 1));
    }
    let text = error_text(&format!("{top}locks = ['redis', 'none']"));
    assert!(text.contains("`none` has no setting `ttl`") && !text.contains("`redis` has no"), "{text}");
    let text = error_text("title = 't'\nlocks = ['redis']\nsettings = { tll = '1s' }");
    assert!(text.contains("did you mean `ttl`?"), "{text}");
}

#[test]
fn an_everyday_word_points_to_its_key() {
    for (lines, hint) in [
        ("[[fault]]\nat = '1s'\ncrash = { who = 'c1' }", "did you mean `kill`?"),
        ("[[fault]]\nat = '1s'\nGC_pause = { who = 'c1' }", "did you mean `pause`?"),
        ("[[fault]]\nclock-skew = { who = 'c1' }", "did you mean `skew`?"),
        ("[[fault]]\nat = '1s'\npause = { who = 'c1', duration = '1s' }", "did you mean `hold`?"),
        ("duration = '1s'", "did you mean `length`?"),
        ("crash = 'c1'", "write `kill` in a table `[[fault]]`"),
        ("[variant.redis]\npartition = true", "write `partition` in a table `[[fault]]`"),
        ("[variant.redis]\nsettings.lease = '1s'", "did you mean `ttl`?"),
    ] {
        let text = error_text(&format!("title = 't'\nlocks = ['none']\n{lines}"));
        assert!(text.contains(hint) && text.matches("error[").count() == 1, "{text}");
    }
}
