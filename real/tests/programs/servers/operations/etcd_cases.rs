//! Operations on etcd, each followed by its cure.

use super::etcd_client::EtcdClient;
use super::etcd_cluster::{ALL, EtcdCluster};
use super::model::Model;
use super::process::Server;
use super::story::{
    HARMLESS, LEASE_ENDS, LOCK_IS_FORGOTTEN, LONG_LEASE, NO_NEW_GRANTS, Observation, SHORT_LEASE, Story,
};

const BACKUP: &str = "at = '47s', backup = {}";
const HOLDER_AVOIDS_THIRD: &str = "at = '0s', deploy = { who = 'c1', servers = ['etcd-1', 'etcd-2'] }";
const RIVAL_USES_THIRD: &str = "at = '0s', deploy = { who = 'c2', servers = ['etcd-3'] }";

fn model<'a>(faults: &'a [&'a str]) -> Model<'a> {
    Model { lock: "etcd", settings: "ttl = '600s'", faults }
}

/// Begins the story with the holder on the first member, and the rival on the third.
fn begin(back_up: fn(&mut EtcdCluster)) -> (EtcdCluster, Story<EtcdClient>) {
    let mut etcd = EtcdCluster::start();
    let holder = EtcdClient::new(etcd.members[0].port, 1);
    let rival = EtcdClient::new(etcd.members[2].port, 2);
    let story = Story::begin(holder, rival, || back_up(&mut etcd));
    (etcd, story)
}

fn while_held(operation: fn(&mut EtcdCluster)) -> Observation {
    let (mut etcd, mut story) = begin(|_| {});
    story.hold(LONG_LEASE);
    operation(&mut etcd);
    story.finish(etcd.running())
}

#[test]
#[ignore = "needs --long, etcd"]
fn empty_disks_lose_the_lock_and_its_tokens() {
    let real = while_held(|etcd| {
        etcd.members.iter_mut().for_each(Server::wipe);
        etcd.start_as_cluster(&ALL);
    });
    model(&["at = '96s', wipe = { who = 'stores', restart-after = '1s' }"])
        .assert_agrees(real, LOCK_IS_FORGOTTEN);
}

#[test]
#[ignore = "needs --long, etcd"]
fn replacing_one_member_at_a_time_is_harmless() {
    let real = while_held(|etcd| ALL.into_iter().for_each(|member| etcd.replace(member)));
    model(&["at = '96s', replace-member = { who = 'stores' }"]).assert_agrees(real, HARMLESS);
}

/// The leader's heartbeat commits entries that the follower no longer has, and the follower panics.
#[test]
#[ignore = "needs --long, etcd"]
fn an_empty_follower_under_its_old_name_exits() {
    let real = while_held(|etcd| {
        etcd.move_leader_to(0);
        etcd.members[1].wipe();
        etcd.join(1);
    });
    model(&["at = '96s', wipe = { who = 'follower', restart-after = '1s' }"])
        .assert_agrees(real, Observation { running_servers: 2, ..HARMLESS });
}

#[test]
#[ignore = "needs --long, etcd"]
fn a_member_that_founds_a_cluster_grants_the_lock_again() {
    let real = while_held(|etcd| {
        etcd.move_leader_to(0);
        etcd.members[2].wipe();
        etcd.start_as_cluster(&[2]);
    });
    model(&[HOLDER_AVOIDS_THIRD, RIVAL_USES_THIRD, "at = '96s', new-cluster = { who = 'etcd-3' }"])
        .assert_agrees(real, Observation { two_holders: true, tokens_grow: false, ..HARMLESS });
}

#[test]
#[ignore = "needs --long, etcd"]
fn joining_as_a_new_member_is_harmless() {
    let real = while_held(|etcd| etcd.replace(2));
    model(&[HOLDER_AVOIDS_THIRD, RIVAL_USES_THIRD, "at = '96s', replace-member = { who = 'etcd-3' }"])
        .assert_agrees(real, HARMLESS);
}

#[test]
#[ignore = "needs --long, etcd"]
fn a_restore_loses_the_lock_and_repeats_tokens() {
    let (mut etcd, mut story) = begin(EtcdCluster::back_up);
    story.hold(LONG_LEASE);
    etcd.restore();
    let real = story.finish(etcd.running());
    // The backup has the holder's session but not its key, so keep-alives do not reveal the loss.
    model(&[BACKUP, "at = '96s', restore = { restart-after = '1s' }"])
        .assert_agrees(real, Observation { holder_renews: true, ..LOCK_IS_FORGOTTEN });
}

#[test]
#[ignore = "needs --long, etcd"]
fn a_restore_is_safe_with_a_raised_revision_after_one_lease() {
    let (mut etcd, mut story) = begin(EtcdCluster::back_up);
    story.hold(SHORT_LEASE);
    etcd.restore();
    etcd.raise_revision();
    story.wait_one_lease();
    let real = story.finish(etcd.running());
    let faults = [BACKUP, "at = '96s', restore = { restart-after = '10s', raise-tokens = true }"];
    Model { settings: "ttl = '10s'", ..model(&faults) }.assert_agrees(real, LEASE_ENDS);
}

#[test]
#[ignore = "needs --long, etcd"]
fn moving_the_leader_is_harmless() {
    let real = while_held(|etcd| etcd.move_leader_to((etcd.leader() + 1) % 3));
    model(&["at = '96s', failover = {}"]).assert_agrees(real, HARMLESS);
}

#[test]
#[ignore = "needs --long, etcd"]
fn a_full_store_refuses_only_new_grants() {
    let real = while_held(|etcd| etcd.fill());
    model(&["at = '96s', refuse-writes = { hold = '74s', full = true }"]).assert_agrees(real, NO_NEW_GRANTS);
}

#[test]
#[ignore = "needs --long, etcd"]
fn a_full_store_grants_again_once_it_has_room() {
    let real = while_held(|etcd| {
        etcd.fill();
        etcd.make_room();
    });
    model(&["at = '96s', refuse-writes = { hold = '10s', full = true }"]).assert_agrees(real, HARMLESS);
}
