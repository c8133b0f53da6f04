//! The section about lock libraries on the page of new bugs. It counts in none of the figures about `try`.

use maud::{Html, html};

use super::parts::{columns, prose};

struct LibraryBug {
    release: &'static str,
    language: &'static str,
    /// The argument of `show-bugs.sh`.
    library: &'static str,
    cause: &'static str,
    /// The statements of the library's documentation and issue tracker.
    documented: &'static str,
    way_round: &'static str,
}

const LIBRARY_BUGS: &[LibraryBug] = &[
    LibraryBug {
        release: "redsync 4.18.1",
        language: "Go",
        library: "redsync",
        cause: "One late message gives two holders, on one healthy Redis. All attempts of one `Lock` \
            write the same value, and each failed one is released. A release that has timed out can still \
            arrive, and delete the key of the attempt that won.",
        documented: "The README does not mention this.",
        way_round: "Pass `WithTries(1)`, and retry in a loop of your own. Each call draws a new \
            value.",
    },
    LibraryBug {
        release: "rueidislock 1.0.80",
        language: "Go",
        library: "rueidislock",
        cause: "A holder that is cut off keeps a live context after its key has expired, so there are \
            two holders for 2.5 s with the default lease. A renewal waits for its answer until the new \
            deadline, and no timer watches the old one.",
        documented: "The README says that the context is cancelled immediately.",
        way_round: "Set `DisableRetry`, and keep `ConnWriteTimeout`, `Dialer.Timeout` and \
            `Dialer.KeepAlive` short, such as 300 ms for the default lease. A silent connection then fails \
            before the key expires.",
    },
    LibraryBug {
        release: "rueidislock 1.0.80",
        language: "Go",
        library: "rueidislock",
        cause: "One reply that takes over 20 ms leaves `WithContext` waiting for a free lock. The \
            attempt times out, deletes its own key, and waits for an invalidation. With the README's \
            `NoLoopTracking`, Redis sends none.",
        documented: "The README promises a new attempt as soon as the lock is released. \
            https://github.com/redis/rueidis/issues/630 reports the time-out, but not the wait.",
        way_round: "Raise `TryNextAfter` above your slowest reply, for example to 1 s.",
    },
    LibraryBug {
        release: "python-redis-lock 4.0.1",
        language: "Python",
        library: "python-redis-lock",
        cause: "With a client from `Redis.from_url`, a wait of more than 5 s raises `TimeoutError` on \
            a healthy Redis. The lock waits in one `BLPOP`, which outlasts the default socket time-out of \
            redis-py 8.",
        documented: "The README does not mention this. https://github.com/redis/redis-py/issues/2807 \
            reports it for blocking commands in general.",
        way_round: "Set `socket_timeout` above both the longest wait and the lease.",
    },
    LibraryBug {
        release: "Pottery 3.0.1",
        language: "Python",
        library: "pottery",
        cause: "After a refused second `acquire` on the same `Redlock`, the holder's `release` raises \
            an exception. The lock stays taken until its lease ends. Each attempt overwrites the value \
            that identifies the holder.",
        documented: "The README advises against sharing a `Redlock`, but does not name this effect. We \
            found no earlier report.",
        way_round: "Create a new `Redlock` for each acquire.",
    },
    LibraryBug {
        release: "kazoo 2.11.0",
        language: "Python",
        library: "kazoo",
        cause: "`acquire` can wait several times as long as its `timeout`, without any fault. The \
            time-out starts again for each new predecessor in the queue.",
        documented: "The documentation promises `LockTimeout` after `timeout` seconds. We found no \
            earlier report.",
        way_round: "Call the lock's `cancel` from a timer.",
    },
    LibraryBug {
        release: "kazoo 2.11.0",
        language: "Python",
        library: "kazoo",
        cause: "A waiter that gives up ignores a lost connection while it deletes its node. The node \
            then blocks the lock for as long as the session lives. We found this in the source; `verify` \
            finds it in a world that is adapted to it.",
        documented: "The documentation of `Lock` does not mention this. It is reported in \
            https://github.com/python-zk/kazoo/issues/732.",
        way_round: "After a failed acquire, use `client.retry` to delete the nodes that begin with the \
            lock's `prefix`.",
    },
    LibraryBug {
        release: "redis-semaphore 5.8.0",
        language: "JavaScript",
        library: "redis-semaphore",
        cause: "A holder that is cut off keeps `isAcquired` and gets no `onLockLost`, so there are two \
            holders for several leases. Only the reply to a renewal reports a loss, and no timer watches \
            the lease.",
        documented: "By design: the README says that renewals detect a loss. \
            https://github.com/swarthy/redis-semaphore/issues/199 calls connection errors out of scope.",
        way_round: "Set the `socketTimeout` of ioredis to a tenth of the lease, and stop the work on \
            its `close` event.",
    },
    LibraryBug {
        release: "etcd client 3.7.5",
        language: "Go",
        library: "etcd-mutex",
        cause: "A session that is cut off ends after its lease, so a `Mutex` has two holders. The \
            client counts the lease from the arrival of a reply, and checks it once a second. The overlap \
            can reach 1 s plus that reply's delay.",
        documented: "By design: etcd's documentation says that a lease alone does not guarantee mutual \
            exclusion. We found no earlier report.",
        way_round: "Call `KeepAliveOnce` yourself, and count the lease from the start of the last \
            successful call.",
    },
];

pub fn section() -> Html {
    html! {
        section id="libraries" {
            h2 { (LIBRARY_BUGS.len()) " confirmed bugs in the lock libraries that " code { "verify" } " tested" }
            p {
                "Each command shows the bug and the way round on a server of its own. It needs Redis, etcd "
                "or ZooKeeper installed. Two entries are by design, and are listed because they give two "
                "holders."
            }
            table.stack {
                (columns(&["Package", "Bug", "Way round", "Without fencepost"]))
                tbody { @for bug in LIBRARY_BUGS { tr {
                    th scope="row" { (bug.release) small { (bug.language) } }
                    td data-label="Bug" { (prose(bug.cause)) " " (prose(bug.documented)) }
                    td data-label="Way round" { (prose(bug.way_round)) }
                    td data-label="Without fencepost" { code { "sh real/systems/libraries/show-bugs.sh " (bug.library) } }
                } } }
            }
        }
    }
}
