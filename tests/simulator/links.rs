//! Tests the streams between two servers. Every message takes 1 ms, so a link is open after 1 ms at
//! the server that accepts it, and after 2 ms at the one that opened it.

use crate::support::{Run, ScriptedClient, ScriptedRun, TestSystem};
use fencepost_lock::Env;
use fencepost_model::Span;

const SERVERS: &[&str] = &["a: linked", "a: hears", "a: unlinked", "b:"];

/// Builds a run with one client, which sends each command so that it reaches server `a` at the given time in
/// milliseconds.
pub(super) fn send_commands(words: &'static [(u64, &'static str)]) -> ScriptedRun {
    ScriptedRun::with(TestSystem::ServerPair, "").client("c1", async move |me| {
        let begin = me.env().mono();
        for (at, word) in words {
            // Send 3 ms early: opening a connection takes 2 ms, and delivery 1 ms.
            me.env().sleep_until(begin + Span::from_millis(at - 3)).await;
            let _ = me.ask(word, "4ms").await;
        }
    })
}

fn with_random_latency(seed: u64) -> ScriptedRun {
    ScriptedRun::with(TestSystem::ServerPair, "")
        .seed(seed)
        .set("network.latency = { min = '1ms', max = '30ms' }")
}

/// The basic case: server `a` opens a link to `b`, both are notified, and both can send.
#[test]
fn both_ends_are_notified_and_can_send() {
    let run = send_commands(&[(10, "open"), (20, "hello"), (30, "echo back")]).run();
    assert_eq!(
        run.lines(SERVERS),
        [
            "11ms b: linked to a",
            "12ms a: linked to b",
            "21ms b: hears hello",
            "31ms b: hears echo back",
            "32ms a: hears back",
        ]
    );
}

#[test]
fn closing_a_link_notifies_only_the_other_end() {
    let run = send_commands(&[(10, "open"), (20, "close"), (30, "lost")]).run();
    assert_eq!(run.lines(SERVERS), ["11ms b: linked to a", "12ms a: linked to b", "21ms b: unlinked"]);
    let run = send_commands(&[(10, "open"), (20, "shut"), (30, "lost")]).run();
    assert_eq!(run.lines(SERVERS)[2..], ["21ms b: hears shut", "22ms a: unlinked"]);
}

/// Messages on a link arrive once and in order. Otherwise a replica could apply a deletion before the key is
/// created.
#[test]
fn messages_arrive_in_order_and_once() {
    const COMMANDS: &[(u64, &str)] =
        &[(50, "open"), (200, "1"), (201, "2"), (202, "3"), (203, "4"), (204, "5"), (205, "6"), (206, "7")];
    for seed in 0..20 {
        let builder = with_random_latency(seed).client("c1", async |me| {
            let begin = me.env().mono();
            let send = |at: u64, word: &'static str| {
                let (env, asked) = (me.env().clone(), me.ask(word, "1s"));
                async move {
                    env.sleep_until(begin + Span::from_millis(at)).await;
                    let _ = asked.await;
                }
            };
            fencepost_lock::join_all(COMMANDS.iter().map(|(at, word)| send(*at, word))).await;
        });
        let run = builder.run();
        // Compare with the order in which `a` forwarded the messages, because the client's requests may
        // overtake each other.
        let (written, heard) = (words(&run, "a: writes"), words(&run, "b: hears"));
        assert_eq!(written.len(), 7, "seed {seed}");
        assert_eq!(written, heard, "seed {seed}");
    }
}

/// The last word of each line that begins with this text, in order.
fn words(run: &Run, beginning: &str) -> Vec<String> {
    let word = |line: &String| line.rsplit(' ').next().map(str::to_owned);
    run.lines(&[beginning]).iter().filter_map(word).collect()
}

const PARTITION: &str = "at = '100ms'\npartition = { who = 'a', from = 'b', hold = '1s' }";

/// Messages sent during a partition arrive in order with the first retransmission after it.
#[test]
fn messages_arrive_in_order_after_a_partition() {
    let run =
        send_commands(&[(10, "open"), (150, "one"), (160, "two"), (1_200, "three")]).fault(PARTITION).run();
    assert_eq!(
        run.lines(SERVERS)[2..],
        // The first message is sent at 150 ms, and retransmitted 200, 400, 800 and 1600 ms later.
        ["1s 751ms b: hears one", "1s 751ms b: hears two", "1s 751ms b: hears three"]
    );
}

/// A partition that outlasts all retransmissions breaks the link. Only the sender is notified, and none of
/// its pending messages arrive.
#[test]
fn a_partition_that_outlasts_all_retransmissions_breaks_the_link() {
    let run = send_commands(&[(10, "open"), (150, "one"), (1_900, "two"), (3_000, "three")])
        .set("network.give-up = '2s'")
        .fault("at = '100ms'\npartition = { who = 'a', from = 'b', hold = '2500ms' }")
        .run();
    assert_eq!(run.lines(SERVERS)[2..], ["2s 150ms a: unlinked"]);
}

/// If one server has timed out a link, its peer finds out through a reset when it next sends.
#[test]
fn the_other_end_notices_a_broken_link_when_it_sends() {
    let run = send_commands(&[(10, "open"), (50, "echo back"), (800, "lost")])
        .set("network.give-up = '2s'")
        // The partition blocks `b`'s reply for so long that `b` gives up on the link.
        .fault("at = '51ms 500us'\npartition = { who = 'a', from = 'b', hold = '2500ms' }")
        .run();
    // Server `a` sends at 0.8 s. Its first retransmission after the partition, at 4 s, is answered with a
    // reset.
    assert_eq!(
        run.lines(SERVERS)[2..],
        ["51ms b: hears echo back", "2s 51ms b: unlinked", "4s 2ms a: unlinked"]
    );
}

#[test]
fn a_link_that_cannot_be_opened_is_given_up() {
    let run = send_commands(&[(150, "open")])
        .set("network.give-up = '2s'")
        .fault("at = '100ms'\npartition = { who = 'a', from = 'b', hold = '5s' }")
        .run();
    assert_eq!(run.lines(&["a:"])[..1], ["2s 150ms a: unlinked"]);
}

/// A killed server's links close only after delivering what it had sent, so a primary's last write still
/// reaches its replicas.
#[test]
fn a_killed_server_closes_its_links_after_its_last_message() {
    let run =
        send_commands(&[(10, "open"), (100, "last")]).fault("at = '100ms 1us'\nkill = { who = 'a' }").run();
    assert_eq!(run.lines(SERVERS)[2..], ["101ms b: hears last", "101ms 1us b: unlinked"]);
    let run = send_commands(&[(10, "open"), (100, "unheard")])
        .fault("at = '100ms 1us'\nkill = { who = 'b' }")
        .run();
    assert_eq!(run.lines(SERVERS)[2..], ["101ms 1us a: unlinked"]);
}

#[test]
fn a_dead_server_refuses_links() {
    let run = send_commands(&[(100, "open")]).fault("at = '50ms'\nkill = { who = 'b' }").run();
    assert_eq!(run.lines(SERVERS), ["102ms a: unlinked"]);
}

/// A power cut does not close links. The peer notices only when it sends, through a reset or a time-out.
#[test]
fn a_power_cut_closes_no_link() {
    let cut = "at = '100ms'\npower-cut = { who = 'b', restart-after = '1s' }";
    let silent = send_commands(&[(10, "open"), (150, "close")]).fault(cut).run();
    assert_eq!(silent.lines(SERVERS)[2..], Vec::<String>::new());
    let writes = send_commands(&[(10, "open"), (150, "lost")]).fault(cut).run();
    // The message is retransmitted after 1600 ms, and the restarted server answers with a reset.
    assert_eq!(writes.lines(SERVERS)[2..], ["1s 752ms a: unlinked"]);
    let gives_up =
        send_commands(&[(10, "open"), (150, "lost")]).set("network.give-up = '500ms'").fault(cut).run();
    assert_eq!(gives_up.lines(SERVERS)[2..], ["650ms a: unlinked"]);
}

/// A machine that lost power retransmits nothing. Otherwise a replica could receive writes that the primary
/// has lost.
#[test]
fn a_machine_that_lost_power_retransmits_nothing() {
    let run = |death: &str| {
        send_commands(&[(10, "open"), (150, "kept back")])
            .fault(PARTITION)
            .fault(&format!("at = '200ms'\n{death}"))
            .run()
    };
    let killed = run("kill = { who = 'a' }");
    assert_eq!(killed.lines(SERVERS)[2..], ["1s 751ms b: hears kept back", "1s 751ms b: unlinked"]);
    let unpowered = run("power-cut = { who = 'a', restart-after = '100ms' }");
    assert_eq!(unpowered.lines(SERVERS)[2..], Vec::<String>::new());
}

/// The partition ends at 1.1 s, and the next retransmission is due at 1.75 s.
#[test]
fn a_power_cut_before_the_next_retransmission_loses_the_rest_of_the_stream() {
    let heard = |cut_at: &str| {
        let run = send_commands(&[(10, "open"), (150, "blocked"), (1_200, "behind")])
            .fault(PARTITION)
            .fault(&format!("at = '{cut_at}'\npower-cut = {{ who = 'a', restart-after = '100ms' }}"))
            .run();
        words(&run, "b: hears")
    };
    assert_eq!(heard("1300ms"), Vec::<String>::new());
    assert_eq!(heard("1800ms"), ["blocked", "behind"]);
}

#[test]
fn a_paused_server_receives_everything_when_it_resumes() {
    let run = send_commands(&[(10, "open"), (150, "one"), (160, "two"), (170, "close")])
        .fault("at = '100ms'\npause = { who = 'b', hold = '1s' }")
        .run();
    assert_eq!(
        run.lines(SERVERS)[2..],
        ["1s 100ms b: hears one", "1s 100ms b: hears two", "1s 100ms b: unlinked"]
    );
}

/// If a link times out while a server is paused, the server is notified when it resumes.
#[test]
fn a_paused_server_notices_a_broken_link_when_it_resumes() {
    let run = send_commands(&[(10, "open"), (150, "lost")])
        .set("network.give-up = '500ms'")
        .fault("at = '100ms'\npartition = { who = 'a', from = 'b', hold = '5s' }")
        .fault("at = '200ms'\npause = { who = 'a', hold = '2s' }")
        .run();
    assert_eq!(run.lines(SERVERS)[2..], ["2s 200ms a: unlinked"]);
}

#[test]
fn a_chosen_message_that_is_lost_breaks_the_link_in_its_place() {
    let lose = |kind: &str| format!("message = {{ kind = '{kind}', lose = true }}");
    let run = send_commands(&[(10, "open"), (50, "one"), (60, "two")]).fault(&lose("replicate")).run();
    assert_eq!(run.lines(SERVERS)[2..], ["51ms b: unlinked", "51ms a: unlinked"]);
    let run =
        send_commands(&[(10, "open"), (50, "echo one"), (60, "two")]).fault(&lose("replicate-ack")).run();
    assert_eq!(run.lines(SERVERS)[2..], ["51ms b: hears echo one", "52ms b: unlinked", "52ms a: unlinked"]);
}

#[test]
fn slow_links_and_late_messages_keep_their_order() {
    let late = "message = { kind = 'replicate', delay = '500ms' }";
    let run = send_commands(&[(10, "open"), (50, "one"), (60, "two")]).fault(late).run();
    assert_eq!(run.lines(SERVERS)[2..], ["551ms b: hears one", "551ms b: hears two"]);
    let slow = "at = '40ms'\ndelay = { who = 'b', by = '100ms', hold = '5s' }";
    let run = send_commands(&[(10, "open"), (50, "one")]).fault(slow).run();
    assert_eq!(run.lines(SERVERS)[2..], ["151ms b: hears one"]);
}

/// Extra traffic in one direction does not change the latencies of other messages.
#[test]
fn traffic_in_one_direction_changes_no_latency_in_the_other() {
    let latencies = |run: &Run, kind: &str| -> Vec<u64> {
        run.message_times(kind).iter().map(|(sent, at)| at.since(*sent).0).collect()
    };
    let run = |echo: &'static str| {
        let script = async move |me: ScriptedClient| {
            for word in ["open", echo, "last"] {
                me.ask(word, "200ms").await;
            }
        };
        with_random_latency(3).client("c1", script).run()
    };
    let (quiet, echoing) = (run("quiet"), run("echo"));
    assert_eq!(latencies(&quiet, "replicate"), latencies(&echoing, "replicate"));
    assert_eq!(latencies(&quiet, "status"), latencies(&echoing, "status"));
}
