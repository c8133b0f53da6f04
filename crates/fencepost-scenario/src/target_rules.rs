//! Checks which targets a kind of fault can hit, and whether the transport allows it.

use crate::section::Word;
use crate::target::Targets;
use crate::target_spec::TargetSpec;
use crate::{Diagnostics, words};
use fencepost_model::{FaultKind, FaultScope};
use std::ops::Range;

/// Reads the target of a fault. Reports an error if this kind of fault cannot hit it.
pub(crate) fn read_target(
    kind: FaultKind,
    word: &Word<'_>,
    targets: &Targets,
    errors: &mut Diagnostics,
) -> Option<TargetSpec> {
    let scope = kind.facts().hits;
    if scope == FaultScope::Caller {
        return targets.contender(word, errors);
    }
    let who = targets.who(word, errors)?;
    let is_resource_or_provider = who.is_resource_or_provider();
    let is_server = who.has_server();
    let (code, label, help) = match scope {
        FaultScope::Client if kind == FaultKind::Deploy && (is_server || is_resource_or_provider) => (
            "client-fault",
            "only clients are deployed",
            "aim it at clients; for servers, see `rolling-restart`",
        ),
        FaultScope::Client if is_server || is_resource_or_provider => (
            "client-fault",
            "only clients have tasks",
            "aim it at `holder` or at a client; to stop a server, use `pause`",
        ),
        FaultScope::Server if !is_server => (
            "server-fault",
            "only servers have a disk and a store",
            "aim it at a role such as `store`, or at a server by name",
        ),
        FaultScope::DatagramUser if is_server && !targets.server_datagrams => (
            "datagram-target",
            "servers speak by streams",
            "aim it at `resource` or at a client: between those there are datagrams",
        ),
        FaultScope::ClientOrServer if is_resource_or_provider => (
            "resource-fault",
            "its state is durable and it reads no clock",
            "it takes `pause` and faults of links: `partition`, `delay`, `loss`, `duplicate`, `reorder`",
        ),
        _ => return Some(who),
    };
    let message = format!("`{}` cannot hit {}", kind.word(), shown(word, is_resource_or_provider));
    errors.add(code, word.span.clone(), message, label, help);
    None
}

fn shown(word: &Word<'_>, is_resource_or_provider: bool) -> String {
    if is_resource_or_provider { format!("the {}", word.text) } else { words::quote(word.text) }
}

/// Reports loss, duplication and reordering on streams. They only happen to datagrams: a stream
/// hides them or breaks.
pub(crate) fn check_transport(kind: &str, span: Range<usize>, datagrams: bool, errors: &mut Diagnostics) {
    if datagrams {
        return;
    }
    let message = format!("`{kind}` is not offered on streams");
    let label = "the resource is spoken to by a stream: in order and exactly once";
    let help = "write `transport = \"datagram\"` under `[workload]`; for streams there are `delay`, `partition` and \
                `message = { …, lose = true }`";
    errors.add("needs-datagrams", span, message, label, help);
}

/// Reports a duplicated message that is not a datagram. Only messages between clients and the
/// resource or provider can be datagrams.
pub(crate) fn check_duplicate(kind: &str, span: Range<usize>, datagrams: bool, errors: &mut Diagnostics) {
    if matches!(kind, "read" | "read-reply" | "write" | "write-reply" | "charge" | "charge-reply") {
        return check_transport("duplicate", span, datagrams, errors);
    }
    let message = format!("`duplicate` is not offered for `{kind}`");
    let of_transaction = matches!(kind, "commit" | "commit-reply" | "rollback" | "rollback-reply");
    let label = if of_transaction {
        "a transaction lives on a stream: in order and exactly once"
    } else {
        "locks are spoken to by streams: in order and exactly once"
    };
    let help = "double a `read`, a `write` or one of their replies, with `transport = \"datagram\"`";
    errors.add("needs-datagrams", span, message, label, help);
}
