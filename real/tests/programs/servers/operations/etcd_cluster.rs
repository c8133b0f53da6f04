//! Three real etcd members, and what an operator does to them.

use super::etcd_client::{call, call_unless_full, post};
use super::process::{Server, eventually, free_ports, wait_until};
use super::support::{command_in, succeed};
use serde_json::{Value, json};

pub const ALL: [usize; 3] = [0, 1, 2];
const QUOTA_BYTES: usize = 2 << 20;

pub struct EtcdCluster {
    pub members: [Server; 3],
    peer_ports: [u16; 3],
}

impl EtcdCluster {
    pub fn start() -> EtcdCluster {
        let [ports, peer_ports] = free_ports();
        let mut cluster = EtcdCluster { members: ports.map(Server::new), peer_ports };
        cluster.start_as_cluster(&ALL);
        cluster
    }

    /// Starts these members, and waits until they serve. If they have no data, they found a cluster.
    pub fn start_as_cluster(&mut self, members: &[usize]) {
        members.iter().for_each(|member| self.launch(*member, members, "new"));
        wait_until("the members serve", || members.iter().all(|member| self.serves(*member)));
    }

    /// Starts a member of the existing cluster, and waits until it serves or exits.
    pub fn join(&mut self, member: usize) {
        self.launch(member, &ALL, "existing");
        wait_until("the member serves or exits", || {
            !self.members[member].is_running() || self.serves(member)
        });
    }

    pub fn running(&mut self) -> usize {
        self.members.iter_mut().map(Server::is_running).filter(|runs| *runs).count()
    }

    /// Removes a member, and adds an empty one with a new id at its address.
    pub fn replace(&mut self, member: usize) {
        let other = (member + 1) % 3;
        self.move_leader_to(other);
        let id = self.id(member);
        self.change_members(other, "remove", &json!({ "ID": id }), 2);
        self.members[member].wipe();
        self.change_members(other, "add", &json!({ "peerURLs": [self.peer_url(member)] }), 3);
        self.join(member);
    }

    pub fn leader(&self) -> usize {
        eventually("a member leads", || ALL.into_iter().find(|it| self.status(*it)["leader"] == self.id(*it)))
    }

    pub fn move_leader_to(&self, member: usize) {
        let target = json!({ "targetID": self.id(member) });
        wait_until("the leader has moved", || {
            post(self.members[self.leader()].port, "maintenance/transfer-leadership", &target);
            self.leader() == member
        });
    }

    /// Copies each member's disk while all are stopped. Unlike a snapshot file, this needs no `etcdctl` to restore.
    pub fn back_up(&mut self) {
        self.members.iter_mut().for_each(Server::kill);
        for member in &self.members {
            succeed(&mut command_in(&member.files.folder, "cp", "-a disk backup"));
        }
        self.start_as_cluster(&ALL);
    }

    pub fn restore(&mut self) {
        for member in &mut self.members {
            member.wipe();
            std::fs::rename(member.files.path("backup"), member.disk()).unwrap();
        }
        self.start_as_cluster(&ALL);
    }

    /// Raises the revision by writes. They stand in for `--bump-revision`, which etcd has only since 3.5.10.
    pub fn raise_revision(&self) {
        for _ in 0..50 {
            call(self.members[0].port, "kv/put", &json!({ "key": "bump" }));
        }
    }

    /// Writes until the quota is exceeded, which raises the alarm `NOSPACE`.
    pub fn fill(&self) {
        let put = json!({ "key": "junk", "value": "A".repeat(QUOTA_BYTES / 8) });
        wait_until("the store is full", || call_unless_full(self.members[0].port, "kv/put", &put).is_none());
        wait_until("the alarm is raised", || !self.alarms().is_empty());
    }

    /// Deletes, compacts, defragments and disarms the alarm.
    pub fn make_room(&self) {
        let port = self.members[0].port;
        call(port, "kv/deleterange", &json!({ "key": "junk" }));
        let revision = self.status(0)["header"]["revision"].take();
        call(port, "kv/compaction", &json!({ "revision": revision, "physical": true }));
        for member in ALL {
            wait_until("the database has shrunk", || {
                call(self.members[member].port, "maintenance/defragment", &json!({}));
                self.status(member)["dbSize"].as_str().unwrap().parse::<usize>().unwrap() < QUOTA_BYTES / 2
            });
        }
        for mut alarm in self.alarms() {
            alarm["action"] = json!("DEACTIVATE");
            call(port, "maintenance/alarm", &alarm);
        }
    }

    fn alarms(&self) -> Vec<Value> {
        let answer = call(self.members[0].port, "maintenance/alarm", &json!({ "action": "GET" }));
        answer["alarms"].as_array().cloned().unwrap_or_default()
    }

    /// Retries a change until the cluster has `size` members. etcd refuses it while its connections are new.
    fn change_members(&self, leader: usize, change: &str, body: &Value, size: usize) {
        let port = self.members[leader].port;
        wait_until("the members have changed", || {
            post(port, &format!("cluster/member/{change}"), body);
            call(port, "cluster/member/list", &json!({}))["members"].as_array().unwrap().len() == size
        });
        // A new member may ask the follower for the list. A linearizable read waits until that has caught up.
        wait_until("the follower knows the change", || self.serves((leader + 1) % 3));
    }

    fn launch(&mut self, member: usize, peers: &[usize], state: &str) {
        let peers =
            peers.iter().map(|it| format!("m{it}={}", self.peer_url(*it))).collect::<Vec<_>>().join(",");
        let (peer, client) =
            (self.peer_url(member), format!("http://127.0.0.1:{}", self.members[member].port));
        let args = format!(
            "--name m{member} --quota-backend-bytes {QUOTA_BYTES}
             --listen-client-urls {client} --advertise-client-urls {client}
             --listen-peer-urls {peer} --initial-advertise-peer-urls {peer}
             --initial-cluster {peers} --initial-cluster-state {state}"
        );
        self.members[member].start("etcd", &args);
    }

    fn serves(&self, member: usize) -> bool {
        let answer = post(self.members[member].port, "kv/range", &json!({ "key": "ping" }));
        answer.is_some_and(|answer| answer["error"].is_null())
    }

    fn status(&self, member: usize) -> Value {
        call(self.members[member].port, "maintenance/status", &json!({}))
    }

    fn id(&self, member: usize) -> Value {
        self.status(member)["header"]["member_id"].take()
    }

    fn peer_url(&self, member: usize) -> String {
        format!("http://127.0.0.1:{}", self.peer_ports[member])
    }
}
