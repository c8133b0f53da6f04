//! Tells fencepost what a node promises, stores and applies, in fencepost's numbering.

use crate::types::Types;
use fencepost_io::{report_ack, report_applied, report_leader, report_log, report_recovered, report_vote};
use openraft::{Entry, LeaderId, LogId, Vote};
use std::collections::BTreeMap;
use std::hash::Hash;

/// openraft allows several leaders in a term, ordered by their ids. So the id becomes the term's last digit.
fn term(leader: LeaderId<u64>) -> u64 {
    leader.term * 10 + leader.node_id
}

/// openraft counts entries from 0, and fencepost from 1.
fn index(id: LogId<u64>) -> u64 {
    id.index + 1
}

pub fn leader(vote: Vote<u64>) {
    report_leader(term(vote.leader_id));
}

pub fn vote(vote: Vote<u64>) {
    report_vote(term(vote.leader_id), None);
}

pub fn ack(vote: Vote<u64>, last: Option<LogId<u64>>) {
    report_ack(term(vote.leader_id), last.map_or(0, index));
}

pub fn recovered(vote: Option<Vote<u64>>, last: Option<LogId<u64>>) {
    report_recovered(vote.map_or(0, |it| term(it.leader_id)), None, last.map_or(0, index));
}

pub fn applied(id: LogId<u64>, result: impl Hash) {
    report_applied(index(id), &(term(id.leader_id), result));
}

/// Reports the entries from openraft's index `from` on.
pub fn log(entries: &BTreeMap<u64, Entry<Types>>, from: u64) {
    let previous = entries.range(..from).next_back().map(|(_, entry)| entry.log_id);
    report_log(
        previous.map_or((0, 0), |id| (index(id), term(id.leader_id))),
        entries.range(from..).map(|(_, entry)| term(entry.log_id.leader_id)),
    );
}
