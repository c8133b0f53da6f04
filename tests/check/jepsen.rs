//! Tests that `fencepost check` reads the calls, results and values of Jepsen's lock tests for what they mean.

use crate::support::{CommandOutput, TempProject};

/// Checks a history of calls that do not overlap. Each is written as `PROCESS CALL VALUE > RESULT`.
fn check(calls: &str, options: &str) -> CommandOutput {
    let records = calls.split("; ").map(|call| {
        let [process, name, values] = Vec::from_iter(call.splitn(3, ' '))[..] else { panic!("{call}") };
        let (value, result) = values.split_once(" > ").unwrap_or((values, values));
        let record =
            |kind, value| format!("{{:process {process}, :type :{kind}, :f :{name}, :value {value}}}\n");
        record("invoke", value) + &record("ok", result)
    });
    let project = TempProject::new();
    project.write("history.edn", String::from_iter(records));
    let args = format!("check history.edn --model owned-mutex --lease none {options}");
    CommandOutput::of(project.command(&args).env("COLUMNS", "300"))
}

#[test]
fn calls_have_many_names() {
    for [acquire, extend, release] in [
        ["lock", "refresh", "unlock"],
        ["acquire-lock", "keep-alive", "release-lock"],
        ["tryLock", "refreshLease", "try_unlock"],
        ["grab", "touch", "drop"],
    ] {
        let words = "--op acquired=grab --op extended=touch --op released=drop --op skip=status";
        let held = format!("0 {acquire} nil; 0 {extend} nil; 1 status nil");
        check(&format!("{held}; 0 {release} nil; 1 {acquire} nil"), words).expect(0, &["holds"]);
        check(&format!("{held}; 1 {acquire} nil; 0 {release} nil"), words).expect(1, &["BROKEN"]);
    }
    check("0 grab nil", "").expect(254, &["`grab`", "--op"]);
}

#[test]
fn a_call_that_returns_a_refusal_has_done_nothing() {
    for [yes, no] in [
        ["true", "false"],
        ["\"t-1\"", "\"false\""],
        ["\"t-1\"", "\"\""],
        ["{:acquired true}", "{:acquired false}"],
        [":ok", ":busy"],
    ] {
        let history = |result| format!("0 lock nil > {yes}; 1 lock nil > {result}; 0 unlock nil");
        check(&history(no), "").expect(0, &["holds"]);
        check(&history(yes), "").expect(1, &["BROKEN"]);
    }
    let history = |result| format!("0 lock nil; 0 unlock nil > {result}; 1 lock nil; 0 unlock nil > true");
    check(&history("false"), "").expect(1, &["overlap"]);
    check("0 lock nil > \"\"; 1 lock nil > \"\"; 0 unlock nil", "").expect(1, &["overlap"]);
}

#[test]
fn a_value_names_a_lock_only_if_the_file_shows_it() {
    let both = |[one, other]: [&str; 2], result: &str, options: &str| {
        check(
            &format!("0 lock {one}{result}; 1 lock {other}{result}; 1 unlock {other}; 0 unlock {one}"),
            options,
        )
    };
    for (names, result) in [
        (["\"orders\"", "\"mail\""], " > \"t-1\""),
        ([":lock-1", ":lock-2"], ""),
        (["{:lock 1}", "{:lock 2}"], ""),
    ] {
        both(names, result, "").expect(0, &["is read as its lock"]);
        both(names, result, "--field lock=none").expect(1, &["overlap"]);
        both([names[0]; 2], result, "").expect(1, &["overlap"]);
    }
    for clients in [["\"n1\"", "\"n2\""], ["0", "1"], ["\"client-1\"", "\"client-2\""], [":read", ":write"]] {
        both(clients, " > true", "").expect(1, &["overlap"]);
    }
    for open in [["7", "8"], [":red", ":blue"]] {
        both(open, "", "").expect(254, &["holds with `lock=value`"]);
        both(open, "", "--field lock=value").expect(0, &["holds"]);
    }
    let crossed = "0 lock 7; 1 lock 8; 0 unlock 7; 1 unlock 8; 0 lock 8";
    check(&format!("{crossed}; 1 lock 7; 0 unlock 8"), "").expect(0, &["holds"]);
    check(&format!("{crossed}; 1 lock 8; 0 unlock 8"), "").expect(1, &["overlap"]);
    let by_token = "0 lock {:key :a} > \"t1\"; 0 lock {:key :b} > \"t2\"; 0 unlock \"t1\"";
    check(&format!("{by_token}; 1 lock {{:key :a}}; 0 unlock \"t2\""), "").expect(0, &["holds"]);
    check(&format!("{by_token}; 1 lock {{:key :b}}; 0 unlock \"t2\""), "").expect(1, &["overlap"]);
}
