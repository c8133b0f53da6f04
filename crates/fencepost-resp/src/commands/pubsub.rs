//! Pub/sub commands.

use crate::dataset::{Caller, Dataset};
use crate::glob;
use crate::reply::{Bytes, CommandResult, RespReply};
use crate::server::{ClientId, RespServer};
use crate::subscriptions::SubscriptionKind;

/// Builds the reply that confirms one subscribe or unsubscribe. It includes the client's number of
/// subscriptions: channels and patterns count together, shard channels separately.
fn confirmation(
    server: &RespServer,
    connection: ClientId,
    topic: SubscriptionKind,
    verb: &str,
    name: RespReply,
) -> RespReply {
    let prefix = match topic {
        SubscriptionKind::Channel => "",
        SubscriptionKind::Pattern => "p",
        SubscriptionKind::ShardChannel => "s",
    };
    let count = |topic| server.dataset.subscriptions.of(connection, topic).len();
    let left = match topic {
        SubscriptionKind::ShardChannel => count(topic),
        _ => count(SubscriptionKind::Channel) + count(SubscriptionKind::Pattern),
    };
    RespReply::Push(vec![RespReply::bulk(format!("{prefix}{verb}")), name, RespReply::count(left)])
}

/// `SUBSCRIBE` and related commands.
pub fn subscribe(
    server: &mut RespServer,
    connection: ClientId,
    names: &[Bytes],
    topic: SubscriptionKind,
) -> CommandResult {
    let mut replies = Vec::new();
    for name in names {
        server.dataset.subscriptions.subscribe(connection, topic, name);
        replies.push(confirmation(server, connection, topic, "subscribe", RespReply::Bulk(name.clone())));
    }
    Ok(RespReply::Several(replies))
}

/// `UNSUBSCRIBE` and related commands. Without names they end all subscriptions of that kind.
pub fn unsubscribe(
    server: &mut RespServer,
    connection: ClientId,
    names: &[Bytes],
    topic: SubscriptionKind,
) -> CommandResult {
    let all = server.dataset.subscriptions.of(connection, topic);
    let names = if names.is_empty() { &all[..] } else { names };
    let mut replies = Vec::new();
    for name in names {
        server.dataset.subscriptions.unsubscribe(connection, topic, name);
        replies.push(confirmation(server, connection, topic, "unsubscribe", RespReply::Bulk(name.clone())));
    }
    if names.is_empty() {
        replies.push(confirmation(server, connection, topic, "unsubscribe", RespReply::Null));
    }
    Ok(RespReply::Several(replies))
}

/// `PUBLISH` and `SPUBLISH`. The reply is the number of receivers.
pub fn publish(dataset: &mut Dataset, arguments: &[Bytes], topic: SubscriptionKind) -> CommandResult {
    let messages = dataset.subscriptions.publish(topic, &arguments[0], &arguments[1]);
    let receivers = RespReply::count(messages.len());
    dataset.published.extend(messages);
    Ok(receivers)
}

/// `PUBSUB CHANNELS` and `PUBSUB SHARDCHANNELS`.
pub fn channels(dataset: &mut Dataset, arguments: &[Bytes], topic: SubscriptionKind) -> CommandResult {
    let names = dataset.subscriptions.all(topic).map(|(name, _)| name);
    let fits = |name: &&Bytes| arguments.first().is_none_or(|pattern| glob::matches(pattern, name));
    Ok(RespReply::strings(names.filter(fits).cloned()))
}

/// `PUBSUB NUMSUB` and `PUBSUB SHARDNUMSUB`.
pub fn subscribers(dataset: &mut Dataset, arguments: &[Bytes], topic: SubscriptionKind) -> CommandResult {
    let count = |name: &Bytes| {
        let found = dataset.subscriptions.all(topic).find(|(known, _)| *known == name);
        RespReply::count(found.map_or(0, |(_, count)| count))
    };
    Ok(RespReply::Array(
        arguments.iter().flat_map(|name| [RespReply::Bulk(name.clone()), count(name)]).collect(),
    ))
}

pub fn patterns(dataset: &mut Dataset, _: &mut Caller, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::count(dataset.subscriptions.all(SubscriptionKind::Pattern).count()))
}
