//! The application runs as it is deployed.

use super::{project, shop, try_in, try_orders};

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn the_statements_of_workers_are_places() {
    let run = |program: String| try_in(&project(), "--faults none --request 'POST /report'", &program);
    for how in ["", "polls"] {
        let beside = |bugs| run(format!("{} // {}", shop("web"), shop(&format!("worker {how} {bugs}"))));
        beside("report").expect(1, &["reports is 1 instead of 2"]);
        beside("").expect(0, &["they change reports", "Jobs met no fault but pauses"]);
    }
    let inside = |bugs| run(format!("sh -c '{} & exec {}'", shop(&format!("worker {bugs}")), shop("web")));
    inside("report").expect(1, &["reports is 1 instead of 2"]);
    inside("").expect(0, &["they change reports"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_read_after_the_last_effect_of_a_job_is_no_place() {
    let project = project();
    let options = format!(
        "--faults none --request 'POST /report' -v --log log.json --worker '{}'",
        shop("worker report")
    );
    try_in(&project, &options, &shop("web")).expect(1, &[]);
    let log: serde_json::Value = serde_json::from_str(&project.read("log.json")).unwrap();
    let places =
        log["runs"].as_array().unwrap().iter().map(|run| &run["schedule"]["Overlap"]["place"]["name"]);
    let is_held = |name| places.clone().any(|it| it == name);
    assert!(is_held("GET reports") && !is_held("GET settings") && log.to_string().contains("GET settings"));
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_job_that_is_queued_before_its_data_is_found() {
    let options = format!("--session 'curl -s -d 17 localhost:8000/invoice' --worker '{}'", shop("worker"));
    try_orders(&options, "early-job")
        .expect(1, &["job-before-commit:sent:?", "Queue the job after the commit"]);
    try_orders(&options, "").expect(0, &["Workers run beside the copies"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_scheduler_runs_once_and_has_to_stay_up() {
    let options = |option| format!("--request 'POST /report' --{option} '{}'", shop("worker report"));
    try_orders(&options("worker"), "").expect(1, &["no-lock:reports"]);
    try_orders(&options("scheduler"), "").expect(0, &["they change reports"]);
    let failing = "--request 'POST /report' --worker 'echo no broker; exit 3'";
    try_orders(failing, "").expect(254, &["a worker ended with code 3 before the first request: no broker"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn two_requests_meet_in_one_process() {
    let requests = "--request 'POST /note -d ann' --request 'POST /note -d bob'";
    try_orders(requests, "shared")
        .expect(1, &["shared-variable:notes:", "Keep what belongs to a request in local", ":one-process"]);
    assert!(!try_orders(requests, "").expect(0, &[]).contains("in one process were not tried"));
    let session = "--session 'curl -d ann localhost:8000/note; curl -d bob localhost:8000/note'";
    try_orders(session, "shared").expect(1, &["BROKEN POST /note with POST /note #2"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn each_copy_may_have_a_folder_of_its_own() {
    try_orders("--request 'POST /note -d ann'", "index").expect(254, &["before it listened"]);
    try_orders("--request 'POST /note -d ann' --own-folder index", "index").expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn the_stub_does_not_answer_for_the_server_that_seeds_the_data() {
    for bugs in ["", "slow"] {
        let seed = format!(
            "{} & until curl -sf -d ann localhost:8000/note; do sleep 1; done; sleep 5; kill $!; test $(redis-cli GET notes:ann) = 1",
            shop(&format!("web {bugs}"))
        );
        try_orders(&format!("--before '{seed}' --request 'POST /note -d ann'"), "").expect(0, &["Tried"]);
    }
    try_orders("--before 'curl -sf localhost:9200' --request 'POST /note -d ann'", "").expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn an_expected_refusal_does_not_hide_the_other_answers_of_a_command() {
    let project = project();
    project.write("seed.sh", "redis-cli SET login:ann token; redis-cli SET order:1 new");
    project.write("send.sh", "curl -s -X POST $FENCEPOST_URL/cart; curl -s -b sid=ann -H 'X-CSRF-Token: token' -X POST $FENCEPOST_URL/orders/1/$1");
    let options = "--faults none --before 'sh seed.sh' --send 'sh send.sh ship' --send 'sh send.sh cancel' --role 'ship:?=noise' --role 'cancel:?=noise' --role 'closed:?=noise'";
    try_in(&project, options, &shop("web cancel-and-ship")).expect(1, &[":successes"]);
    try_in(&project, options, &shop("web")).expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_limit_in_the_memory_of_a_service_is_no_result_of_a_race() {
    // The runs without overlap use up the limit of each process.
    let request = "--jobs 1 --request 'POST /visit'";
    try_orders(request, "quota lost-visits").expect(1, &["no-lock:visits"]);
    assert!(!try_orders(request, "quota").expect(0, &["Tried"]).contains("429"));
}
