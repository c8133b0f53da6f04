//! Tests that messages are read as events in every logger's format, and that no unread one goes unnoticed.

use super::reading::told;
use fencepost_history::read::{LinePattern, ReadOptions};

/// The line of each logger. `SS` stands for the seconds.
const LOGGERS: [&str; 22] = [
    "2026-03-10 12:00:SS,004 - shop.locks - INFO - TEXT",
    "INFO:shop.locks:TEXT",
    "[2026-03-10 12:00:SS,004: INFO/ForkPoolWorker-1] TEXT",
    "2026-03-10 12:00:SS.004 | INFO     | shop.locks:hold:12 - TEXT",
    "2026-03-10T12:00:SS.004Z  INFO 4121 --- [shop] [nio-8080-exec-1] c.e.shop.OrderLock     : TEXT",
    "12:00:SS.004 [pool-1-thread-2] DEBUG c.e.Locking -- TEXT",
    "I0310 12:00:SS.004000    4121 lock.go:41] TEXT",
    "I0310 12:00:SS.004000    4121 lock.go:41] \"TEXT\" attempt=1",
    "\x1b[36mINFO\x1b[0m[2026-03-10T12:00:SSZ] TEXT      \x1b[36mregion\x1b[0m=eu",
    "time=\"2026-03-10T12:00:SSZ\" level=info msg=\"TEXT\"",
    "2026-03-10T12:00:SS.004Z\tinfo\tlock/lock.go:41\tTEXT\t{\"region\": \"eu\"}",
    r#"{"level":"info","ts":17731440SS.004,"caller":"lock/lock.go:41","msg":"TEXT"}"#,
    "[12:00:SS INF] TEXT",
    "2026-03-10 12:00:SS.004 info: Shop.Worker[0]\n      TEXT",
    r#"{"@t":"2026-03-10T12:00:SS.0040000Z","@mt":"TEXT","SourceContext":"Shop.Locks"}"#,
    "2026-03-10T12:00:SS.004Z  INFO request{path=/buy}: shop::lock: TEXT retries=0",
    r#"{"timestamp":"2026-03-10T12:00:SS.004Z","level":"INFO","fields":{"message":"TEXT"},"target":"shop"}"#,
    r#"{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"timeUnixNano":"17731440SS004000000","body":{"stringValue":"TEXT"}}]}]}]}"#,
    "2026-03-10T12:00:SS.004Z stdout P {\"level\":\"info\",\"m\n\
     2026-03-10T12:00:SS.004Z stdout F sg\":\"TEXT\"}",
    "Mar 10 12:00:SS app-1 shop[4121]: TEXT",
    r#"{"log":"2026-03-10 12:00:SS,004 INFO TEXT\n","stream":"stderr","time":"2026-03-10T12:00:SS.005Z"}"#,
    "I, [2026-03-10T12:00:SS.004000 #4121]  INFO -- : TEXT",
];

/// Messages that begin and end a holding of `orders` by `w-1`.
const HOLDINGS: [[&str; 2]; 13] = [
    ["w-1 acquired lock orders", "w-1 released lock orders"],
    ["Lock orders acquired by w-1", "Lock orders released by w-1"],
    ["Lock 'orders' was acquired by w-1 after 3 failed attempts", "Releasing lock 'orders' (owner: w-1)"],
    ["Lock acquired: key=orders, owner=w-1", "Lock released: key=orders, owner=w-1"],
    ["Worker w-1 got the lock for 'orders'", "Job done, worker w-1 is releasing the lock"],
    ["w-1 successfully obtained a distributed lock on orders for 30s", "w-1 gave up the lock on orders"],
    ["w-1 locked orders", "w-1 unlocked orders"],
    ["Acquired Lock('orders'). owner=w-1", "Releasing Lock('orders'). owner=w-1"],
    ["Lock [orders] granted to w-1", "Lock [orders] freed by w-1 in 12 ms"],
    ["lock_acquired lock=orders who=w-1", "lock_released lock=orders who=w-1"],
    ["acquire lock success, key: orders, owner: w-1", "release lock success, key: orders, owner: w-1"],
    ["w-1\u{a0}acquired lock\u{a0}orders", "w-1 released\u{a0}lock orders"],
    ["w-1 acquired the orders lock", "w-1 released the orders lock"],
];

const NO_EVENTS: [&str; 14] = [
    "w-2 failed to acquire lock orders",
    "w-2 could not obtain the lock orders: lock acquired by w-1",
    "Lock orders not acquired by w-2",
    "Lock orders already acquired by w-1",
    "Lock orders acquired by another process",
    "Waiting for lock orders to be released",
    "Lock orders will be released in 5s",
    "Lock orders is taken",
    "Lock orders is held by w-1",
    "Checking whether lock orders was released",
    "Lock acquired: false",
    "Timed out acquiring lock orders",
    "connection acquired from pool",
    "GET /orders 200",
];

fn log(logger: &str, messages: &[&str]) -> String {
    let line = |(second, message): (usize, &&str)| {
        logger.replace("SS", &format!("{:02}", 2 * second)).replace("TEXT", message) + "\n"
    };
    messages.iter().enumerate().map(line).collect()
}

fn plain(text: &str) -> Result<Vec<String>, String> {
    told(text, &ReadOptions::default()).map_err(|error| format!("{error} ({})", error.help))
}

/// The options with the patterns that a refusal proposes.
fn proposed(help: &str) -> ReadOptions {
    let mut options = ReadOptions::default();
    let patterns = help.split("--pattern '").skip(1).map(|it| it.split('\'').next().unwrap());
    options.patterns = patterns.map(|it| it.parse().unwrap()).collect();
    options
}

#[test]
fn every_wording_is_read_in_every_format() {
    let mut wrong = Vec::new();
    for (logger, [begin, end]) in LOGGERS.iter().flat_map(|logger| HOLDINGS.map(|it| (logger, it))) {
        let text = log(logger, &[begin, end]);
        let read = plain(&text);
        if read != Ok(vec!["w-1 acquire orders".to_owned(), "w-1 release orders".to_owned()]) {
            wrong.push(format!("{text}{read:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

/// Only lines with times can be sorted.
#[test]
fn the_time_of_every_format_is_read() {
    let mut options = ReadOptions::default();
    options.sort = true;
    for logger in LOGGERS.iter().filter(|logger| logger.contains("SS")) {
        assert_eq!(told(&log(logger, &HOLDINGS[0]), &options).map(|events| events.len()), Ok(2), "{logger}");
    }
}

#[test]
fn failures_and_remarks_neither_begin_nor_end_a_holding() {
    let mut wrong = Vec::new();
    for (logger, remark) in LOGGERS.iter().flat_map(|logger| NO_EVENTS.map(|it| (logger, it))) {
        let text = log(logger, &[HOLDINGS[0][0], remark, HOLDINGS[0][1]]);
        let read = plain(&text);
        if read != Ok(vec!["w-1 acquire orders".to_owned(), "w-1 release orders".to_owned()]) {
            wrong.push(format!("{text}{read:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

/// Each doubt proposes patterns, and with them the lines are read.
#[test]
fn an_unknown_wording_is_a_doubt_with_a_pattern_that_reads_it() {
    let mut wrong = Vec::new();
    for unknown in [
        ["w-2 seized lock orders", "w-2 ceded lock orders"],
        ["Lock 'orders' snatched by w-2", "Lock 'orders' surrendered by w-2"],
        ["w-2 is now the holder of lock orders", "w-2 handed back lock orders"],
        ["w-2 entered the critical section orders", "w-2 left the critical section orders"],
    ] {
        let with_others = [HOLDINGS[0], unknown].concat();
        let logs = [&unknown[..], &with_others].into_iter().take(1 + usize::from(unknown[0].contains("ock")));
        for text in logs.flat_map(|messages| LOGGERS.map(|logger| log(logger, messages))) {
            let help = plain(&text).expect_err(&text);
            let read = told(&text, &proposed(&help));
            if !read
                .as_ref()
                .is_ok_and(|it| it.ends_with(&["w-2 acquire orders".into(), "w-2 release orders".into()]))
            {
                wrong.push(format!("{text}{help}\n{read:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[test]
fn the_pattern_for_a_call_takes_the_lock_from_its_argument() {
    let text = log(LOGGERS[18], &["SELECT pg_advisory_lock(42)", "SELECT pg_advisory_unlock(42)"]);
    let read = told(&text, &proposed(&plain(&text).unwrap_err())).unwrap();
    assert!(
        matches!(&read[..], [a, b] if a.ends_with("acquire 42") && b.ends_with("release 42")),
        "{read:?}"
    );
}

#[test]
fn the_parts_of_a_long_line_are_joined_within_their_stream() {
    let parts = [
        "stdout P w-1 acqu",
        "stderr F slow",
        "stdout P ired lo",
        "stdout F ck orders",
        "stderr P w-1 released lock orders",
    ];
    let read = plain(&log("2026-03-10T12:00:SS.004Z TEXT", &parts));
    assert_eq!(read, Ok(vec!["w-1 acquire orders".to_owned(), "w-1 release orders".to_owned()]));
}

#[test]
fn an_end_without_a_beginning_is_a_doubt_unless_the_log_begins_with_it() {
    let [begin, end] = HOLDINGS[0];
    let stray = "w-2 released lock orders";
    assert_eq!(plain(&log(LOGGERS[0], &[stray, begin, end])).map(|events| events.len()), Ok(2));
    for messages in [&[begin, stray, end][..], &[begin, end, end], &[stray]] {
        let doubt = plain(&log(LOGGERS[0], messages)).expect_err("a line was not read");
        assert!(doubt.contains("no line") && doubt.contains("--pattern"), "{doubt}");
    }
}

#[test]
fn without_a_name_the_process_is_the_owner_and_any_of_its_threads_may_release() {
    let line = |second, pid, thread, op| {
        format!("2026-03-10T12:00:0{second}Z INFO {pid} --- [exec-{thread}] c.e.Lock : Lock orders {op}\n")
    };
    let lines = [(1, 7, 1, "acquired"), (2, 8, 1, "acquired"), (3, 7, 2, "acquired"), (4, 7, 2, "released")];
    let text: String =
        lines.into_iter().chain([(5, 7, 3, "released")]).map(|(a, b, c, d)| line(a, b, c, d)).collect();
    let owners: Vec<_> = plain(&text).unwrap().iter().map(|it| it.replace(" orders", "")).collect();
    let expected = [
        "pid 7 acquire",
        "pid 8 acquire",
        "pid 7 (thread 2) acquire",
        "pid 7 (thread 2) release",
        "pid 7 release",
    ];
    assert_eq!(owners, expected);
}

const KLOG: &str = "I0310 12:00:SS.004000       1 leaderelection.go:250] TEXT";
const JAVA: &str = "2026-03-10 12:00:SS.004 DEBUG 1 --- [main] o.q.StdRowLockSemaphore : TEXT";
const PYTHON: &str = "2026-03-10 12:00:SS,004 1 DEBUG redis_lock.acquire TEXT";

/// A logger, the messages of a library, and the events that they give.
const LIBRARIES: &[(&str, &[&str], &[&str])] = &[
    (
        KLOG,
        &[
            "attempting to acquire leader lease shop/l...",
            "failed to acquire lease shop/l",
            "successfully acquired lease shop/l",
            "successfully renewed lease shop/l",
            "error retrieving resource lock shop/l: context deadline exceeded",
            "failed to renew lease shop/l: timed out waiting for the condition",
            "leaderelection lost",
        ],
        &["pid 1 acquire shop/l", "pid 1 extend shop/l", "pid 1 lost shop/l"],
    ),
    (
        KLOG,
        &[
            r#""Successfully acquired lease" lock="shop/l""#,
            r#""Failed to renew lease" lock="shop/l" err="x""#,
        ],
        &["pid 1 acquire shop/l", "pid 1 lost shop/l"],
    ),
    (
        JAVA,
        &[
            "Locked 'job', lock will be held at most until 2026-03-10T13:00:00Z",
            "Not executing 'job'. It's locked.",
            "Task finished, lock 'job' will be released at 2026-03-10T12:00:05Z",
            "Locked 'job', lock will be held at most until 2026-03-10T13:00:00Z",
            "Task finished, lock 'job' released",
        ],
        &["pid 1 acquire job", "pid 1 release job", "pid 1 acquire job", "pid 1 release job"],
    ),
    (
        JAVA,
        &[
            "Lock 'STATE' is desired by: q",
            "Lock 'STATE' is being obtained: q",
            "Lock 'STATE' given to: q",
            "Lock 'STATE' returned by: q",
        ],
        &["q acquire STATE", "q release STATE"],
    ),
    (
        JAVA,
        &[
            "Acquiring the lock for LockContext{role=r, id=n1, isLeader=false}",
            "DefaultCandidate{role=r, id=n1} has been granted leadership; context: LockContext{role=r, id=n1}",
            "DefaultCandidate{role=r, id=n1} leadership has been revoked: LockContext{role=r, id=n1}",
        ],
        &["n1 acquire r", "n1 release r"],
    ),
    (
        PYTHON,
        &[
            "Attempting to acquire lock 140237000 on /tmp/x.lock",
            "Lock 140237000 not acquired on /tmp/x.lock, waiting 0.05 seconds ...",
            "Lock 140237000 acquired on /tmp/x.lock",
            "Attempting to release lock 140237000 on /tmp/x.lock",
            "Lock 140237000 released on /tmp/x.lock",
        ],
        &["pid 1 acquire /tmp/x.lock", "pid 1 release /tmp/x.lock"],
    ),
    (
        PYTHON,
        &[
            "Acquiring Lock('lock:x') ...",
            "Acquired Lock('lock:x').",
            "Starting renewal thread for Lock('lock:x'). Refresh interval: 2 seconds.",
            "Refreshing Lock('lock:x').",
            "Releasing Lock('lock:x').",
            "Getting 'lock:x' ...",
            "Got lock for 'lock:x'.",
            "Releasing 'lock:x'.",
        ],
        &["pid 1 acquire lock:x", "pid 1 release lock:x", "pid 1 acquire lock:x", "pid 1 release lock:x"],
    ),
    (
        "TEXT",
        &["Attempting lock acquisition", "Starting handler", "Lock lost, killing child"],
        &["the process acquire lock", "the process lost lock"],
    ),
    (
        "Mar 10 12:00:SS app-1 consul[7]: TEXT",
        &["Setting up lock at path: a/.lock", "Starting handler", "Child terminated, releasing lock"],
        &["app-1/7 acquire a/.lock", "app-1/7 release a/.lock"],
    ),
];

#[test]
fn the_messages_of_libraries_are_known() {
    for (logger, messages, expected) in LIBRARIES {
        let text = log(logger, messages);
        assert_eq!(plain(&text), Ok(expected.iter().map(|it| it.to_string()).collect()), "{text}");
    }
}

#[test]
fn a_wrong_pattern_is_refused_with_its_cause() {
    for (pattern, cause) in [
        ("(?<acquired>got", "unclosed group"),
        ("(?=got)", "look-around"),
        ("got (?<who>.+)", "which op"),
        ("(?<owner>.+) (?<acquired>got)", "`owner`"),
        (r"(?<acquired>(\w{100}){100})", "too large"),
    ] {
        let error = pattern.parse::<LinePattern>().unwrap_err();
        assert!(error.contains(cause), "{pattern}: {error}");
    }
    // A matcher that backtracks would not get through this line.
    let mut options = ReadOptions::default();
    options.patterns = vec!["^(a+)+(?<acquired>b)$".parse().unwrap()];
    let error = told(&"a".repeat(100_000), &options).unwrap_err();
    assert!(error.message.contains("matches no line"), "{error}");
}
