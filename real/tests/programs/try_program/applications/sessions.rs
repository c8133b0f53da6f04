//! A session finds the races of its requests by itself, and is never ok if it has not tested them.

use super::{project, shop, try_in, try_orders};
use serde_json::{Value, json};

const SESSION: &str = "--session 'sh session.sh'";

/// The verdict of each race in a report, by name.
fn verdicts(json: &str) -> Vec<(String, String)> {
    let report: Value = serde_json::from_str(json).expect("the output is JSON");
    let row = |row: &Value| ["name", "verdict"].map(|key| row[key].as_str().unwrap().to_owned()).into();
    report["races"].as_array().expect("there is a table").iter().map(row).collect()
}

fn with_verdict(json: &str, wanted: &str) -> Vec<String> {
    verdicts(json).into_iter().filter(|(_, verdict)| verdict == wanted).map(|(name, _)| name).collect()
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn each_request_races_with_itself_and_with_those_that_share_its_data() {
    let broken = try_orders(&format!("{SESSION} --format json"), "cart cancel-and-ship").expect(1, &[]);
    assert_eq!(
        with_verdict(&broken, "broken"),
        ["POST /cart", "POST /orders/?/cancel with POST /orders/?/ship"]
    );
    assert_eq!(with_verdict(&broken, "ok").len() + 2, verdicts(&broken).len());
    let rows = [
        "8 requests, 7 of which write",
        "3 pairs share no data",
        "ok POST /orders/?/cancel with POST /orders/?/ship",
    ];
    assert_eq!(try_orders(SESSION, "").expect(0, &rows).matches("POST /cart with itself").count(), 1);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_write_that_every_request_makes_is_raced_only_with_itself() {
    let session = "--session 'curl localhost:8000/a localhost:8000/b; curl -X POST localhost:8000/report localhost:8000/login'";
    let correct = try_orders(&format!("{session} --format json"), "visits").expect(0, &[]);
    assert_eq!(with_verdict(&correct, "ok"), ["GET /a", "POST /report", "POST /login"]);
    try_orders(session, "visits lost-visits").expect(1, &["BROKEN GET /a with itself"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_finding_is_repeated_and_saved_as_one_race() {
    let project = project();
    let options = format!("{SESSION} --faults none --skip '*orders*' --save-test race.toml --html race.html");
    let text = try_in(&project, &options, &shop("web cart")).expect(1, &["Skipped: `*orders*`"]);
    assert!(
        !text.contains("/orders") && project.read("race.html").contains("The races of the session"),
        "{text}"
    );
    let repeat = text.split("Repeat fencepost try ").nth(1).and_then(|it| it.split(" -- ").next()).unwrap();
    try_in(&project, repeat, &shop("web cart")).expect(1, &["no-lock:cart"]);
    let saved = |bugs| try_in(&project, "race.toml --format json", &shop(bugs));
    assert_eq!(verdicts(&saved("web cart").expect(1, &[])), [("POST /cart".to_owned(), "broken".to_owned())]);
    saved("web").expect(0, &[]);
    try_orders(&format!("{SESSION} --race 'POST /basket'"), "").expect(254, &["no race", "`POST /cart`"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn faults_come_after_all_orders() {
    // The first race needs a fault to break, and the second only an order.
    let session = "--session 'curl -X POST localhost:8000/limit; curl -X POST localhost:8000/note -d ann; curl -X POST localhost:8000/note -d bob'";
    let run = |bugs| try_in(&project(), &format!("{session} --faults kill --role limit=data"), &shop(bugs));
    let text = run("web two-steps shared").expect(1, &[]);
    let [order, fault] = ["shared-variable:", "no-expiry:"].map(|name| text.find(name).expect(name));
    assert!(order < fault, "{text}");
    run("web").expect(0, &["killed cop"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn parts_split_the_races() {
    let project = project();
    let part = |part| {
        let options = format!(
            "{SESSION} --skip '*orders*' --faults kill --partition {part}/2 --out part{part} --format json"
        );
        let output = try_in(&project, &options, &shop("web"));
        output.expect(0, &[]);
        verdicts(&output.stdout).len()
    };
    assert_eq!(part(1) + part(2), 3);
    project.run("merge part1 part2 --out all").expect(0, &["POST /cart", "POST /login", "2 parts merged"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn logins_in_memory_lead_to_one_process() {
    let options = format!("{SESSION} --race 'POST /cart'");
    try_orders(&options, "memory cart").expect(1, &["cart is 1 instead of 2"]);
    try_orders(&options, "memory").expect(0, &["keeps logins in its memory"]);
    // Neither the copy of the data nor the earlier requests have both the login and the order.
    let project = project();
    let own_order = "redis-cli SET order:1 new; post orders/1/ship";
    project.write(
        "session.sh",
        format!("{}{own_order}", include_str!("session.sh").split("post cart").next().unwrap()),
    );
    let reason = "the request got 200 in the session, but alone it answered 404";
    try_in(&project, SESSION, &shop("web memory")).expect(2, &[reason]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn the_tokens_of_a_recording_are_replaced() {
    let entry = |path: &str, headers: Value, cookie: &str, body: Value| {
        let cookies =
            Vec::from_iter((!cookie.is_empty()).then(|| json!({ "name": "Set-Cookie", "value": cookie })));
        json!({
            "startedDateTime": "2026-01-01T00:00:00Z",
            "request": { "method": "POST", "url": format!("http://localhost:8000{path}"), "headers": headers },
            "response": { "status": 200, "headers": cookies, "content": { "mimeType": "application/json", "text": body.to_string() } },
        })
    };
    let login = json!([{ "name": "Cookie", "value": "sid=oldcookie1" }, { "name": "X-CSRF-Token", "value": "oldtoken22" }]);
    let entries = [
        entry("/login", json!([]), "sid=oldcookie1; Path=/", json!({ "csrf_token": "oldtoken22" })),
        entry("/orders", login.clone(), "", json!({ "id": "0123456789abcdef" })),
        entry("/orders/0123456789abcdef/ship", login.clone(), "", json!({})),
        entry("/cart", login, "", json!({})),
    ];
    let project = project();
    project.write("all.har", json!({ "log": { "entries": entries } }).to_string());
    project.write("late.har", json!({ "log": { "entries": entries[3..] } }).to_string());
    let cart = "curl localhost:8000/cart -X POST -b sid=oldcookie1 -H 'X-CSRF-Token: oldtoken22'";
    project.write("all.txt", format!("curl -X POST localhost:8000/login\n{cart}\n"));
    project.write("late.txt", cart);
    let run = |file| {
        try_in(&project, &format!("--faults none --skip '* with *' --session {file}"), &shop("web cart"))
    };
    run("all.har").expect(1, &["BROKEN POST /cart with itself", "ok POST /orders/?/ship with itself"]);
    run("all.txt").expect(1, &["BROKEN POST /cart with itself"]);
    run("late.har").expect(2, &["it got 200 when it was recorded, and 403 now"]);
    run("late.txt").expect(2, &["it got 403 and changed nothing"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_session_that_has_not_tested_its_requests_is_never_ok() {
    let login = "curl -s -X POST localhost:8000/login";
    for (session, reason) in [
        (format!("{login}; echo the cart is empty; exit 1"), "the session failed without any race: {"),
        (format!("{login}; sleep 1000"), "the session failed without any race: it did not end"),
        (
            format!("{login}; curl -s -X POST localhost:8000/cart"),
            "POST /cart: it got 403 and changed nothing",
        ),
        ("curl -s -X POST localhost:9000/login".to_owned(), "listens on port 8000"),
        ("curl -s localhost:8000/cart".to_owned(), "no request of the session changed"),
    ] {
        try_orders(&format!("--session '{session}'"), "").expect(2, &["UNCLEAR", reason]);
    }
    try_orders(&format!("{SESSION} --skip '*'"), "").expect(2, &["no race was run"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn options_that_contradict_a_session_are_refused() {
    for (options, reason) in [
        ("--race x", "needs `--session`"),
        ("--session true --request /", "do not go together"),
        ("--session true --store mongod", "rules out"),
        ("--session true --replay together", "one race"),
        ("--session missing.har", "missing.har"),
        ("--worker true", "beside a service"),
    ] {
        try_orders(options, "").expect(254, &[reason]);
    }
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_race_stops_at_its_first_finding_unless_it_is_named() {
    let session = "--jobs 1 --session 'curl -X POST localhost:8000/visit'";
    try_orders(session, "lost-visits").expect(1, &["no-lock:visits", "Tried 1 order "]);
    let named = try_orders(&format!("{session} --race 'POST /visit'"), "lost-visits");
    assert!(!named.expect(1, &["no-lock:visits"]).contains("Tried 1 order "));
}
