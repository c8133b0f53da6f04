//! A session proves only what it really did, and races each request that may write.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::CommandOutput;
use crate::try_program::jobs::{service, try_with};
use serde_json::{Value, json};

/// `/like` is correct, and `/buy` loses updates if it has its cookie and its body.
const SHOP: &str = "
if self.path == '/like': ask('INCR likes')
elif not self.headers['Cookie']: self.status, self.location = 302, '/login'
else:
    if self.body or self.command == 'GET': ask(f\"SET sold {int(ask('GET sold')) + 1}\")
    self.status, self.location = 302, '/thanks'
";

fn try_recording(change: impl Fn(&mut Value)) -> CommandOutput {
    let like = json!({
        "startedDateTime": "2026-01-01T00:00:00Z",
        "request": { "method": "POST", "url": "http://localhost/like", "headers": [] },
        "response": { "status": 200, "headers": [], "content": {} },
    });
    let mut buy = json!({
        "startedDateTime": "2026-01-01T00:00:01Z",
        "request": {
            "method": "POST", "url": "http://localhost/buy", "headers": [{ "name": "Cookie", "value": "sid=ann" }],
            "bodySize": 6, "postData": { "mimeType": "text/plain", "text": "item=7" },
        },
        "response": { "status": 302, "headers": [{ "name": "Location", "value": "/thanks" }], "content": {} },
    });
    change(&mut buy);
    let project = service(SHOP);
    project.write("shop.har", json!({ "log": { "entries": [like, buy] } }).to_string());
    try_with(&project, &["--faults", "none", "--session", "shop.har"])
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_request_that_is_not_repeated_as_it_was_recorded_is_never_ok() {
    let without_body = |buy: &mut Value| drop(buy["request"].as_object_mut().unwrap().remove("postData"));
    try_recording(|_| {}).expect(1, &["BROKEN POST /buy"]);
    try_recording(|buy| buy["request"]["headers"] = json!([])).expect(2, &["to /login now", "cookies"]);
    try_recording(without_body).expect(2, &["lacks its body"]);
    let without_answer = |buy: &mut Value| {
        without_body(buy);
        (buy["request"]["method"], buy["request"]["bodySize"]) = ("GET".into(), 0.into());
        buy["response"] = json!({ "status": 0, "headers": [], "content": {} });
    };
    try_recording(without_answer).expect(1, &["BROKEN GET /buy"]);
    let socket = |buy: &mut Value| {
        without_answer(buy);
        (buy["request"]["url"], buy["response"]["status"]) = ("ws://localhost/buy".into(), 101.into());
    };
    try_recording(socket).expect(2, &["opens a WebSocket"]);
    let empty = |buy: &mut Value| {
        without_body(buy);
        buy["request"]["bodySize"] = 0.into();
    };
    try_recording(empty).expect(0, &["no writes"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_save_that_changes_nothing_can_undo_a_logout() {
    let run = |condition: &str| {
        let project = service(&format!(
            "if self.path == '/login': ask('SET session ann')\nelif self.path == '/logout': ask('DEL session')\n\
             elif (user := ask('GET session')) == '0': self.status = 401\nelse: ask(f'SET session {{user}} {condition}')"
        ));
        let lines = ["-X POST localhost/login", "localhost/profile", "-X POST localhost/logout"];
        project.write("visit.txt", lines.map(|it| format!("curl {it}\n")).concat());
        try_with(&project, &["--faults", "none", "--session", "visit.txt"])
    };
    run("").expect(1, &["BROKEN GET /profile with POST /logout"]);
    run("XX").expect(0, &["ok GET /profile with POST /logout"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_write_does_not_prove_that_a_request_did_its_recorded_work() {
    let run = |work: &str, answer: &str| {
        let project = service(&format!("ask('INCR requests')\n{work}\nself.reply = '{answer}'"));
        let vote = json!({
            "startedDateTime": "2026-01-01T00:00:00Z",
            "request": { "method": "POST", "url": "http://localhost/vote", "headers": [] },
            "response": { "status": 200, "headers": [], "content": { "mimeType": "application/json", "text": r#"{"data": 1}"# } },
        });
        project.write("poll.har", json!({ "log": { "entries": [vote] } }).to_string());
        try_with(&project, &["--faults", "none", "--session", "poll.har"])
    };
    run("", r#"{"errors": []}"#).expect(2, &["another kind of body"]);
    run("ask('INCR votes')", r#"{"data": 7}"#).expect(0, &[]);
    run("ask(f\"SET votes {int(ask('GET votes')) + 1}\")", r#"{"new": 7}"#).expect(1, &["BROKEN POST /vote"]);
}
