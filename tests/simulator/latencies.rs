//! Tests the links that have a latency of their own. All others take 1 ms.

use super::links::send_commands;

/// The times at which server `b` hears two messages of `a`, and at which `a` hears its answer to the second.
fn arrivals(links: &str) -> Vec<String> {
    let commands = send_commands(&[(10, "open"), (30, "hello"), (50, "echo back")]);
    commands.set(&format!("network.links = [{links}]")).run().lines(&["a: hears", "b: hears"])
}

#[test]
fn a_link_has_its_latency_in_one_direction() {
    let lines = arrivals("{ from = 'a', to = 'b', latency = '5ms' }");
    assert_eq!(lines, ["35ms b: hears hello", "55ms b: hears echo back", "56ms a: hears back"]);
    let lines = arrivals("{ from = 'b', to = 'a', latency = '5ms' }");
    assert_eq!(lines, ["31ms b: hears hello", "51ms b: hears echo back", "56ms a: hears back"]);
}

#[test]
fn a_link_changes_its_latency_at_the_given_time_whatever_the_order_in_the_file() {
    let late = "{ from = 'a', to = 'b', latency = '9ms', since = '50ms' }";
    assert_eq!(arrivals(late)[..2], ["31ms b: hears hello", "59ms b: hears echo back"]);
    let both = format!("{late}, {{ from = 'a', to = 'b', latency = '5ms' }}");
    assert_eq!(arrivals(&both)[..2], ["35ms b: hears hello", "59ms b: hears echo back"]);
}
