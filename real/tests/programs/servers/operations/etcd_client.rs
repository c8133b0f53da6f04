//! The mutex of etcd's package `concurrency`, through the JSON gateway. All keys are valid base64 as they are.

use super::process::eventually;
use super::story::LockClient;
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// Sends one request. Returns the answer, which may be an error; `None` if there is none.
pub fn post(port: u16, path: &str, body: &Value) -> Option<Value> {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    let body = body.to_string();
    let request = format!("POST /v3/{path} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    stream.write_all(request.as_bytes()).ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    serde_json::from_str(response.split_once("\r\n\r\n")?.1).ok()
}

/// Retries a request until it succeeds; `None` if the store refuses it for lack of space.
pub fn call_unless_full(port: u16, path: &str, body: &Value) -> Option<Value> {
    let is_full = |answer: &Value| answer["error"] == "etcdserver: mvcc: database space exceeded";
    let attempt = || post(port, path, body).filter(|answer| answer["error"].is_null() || is_full(answer));
    Some(eventually(&format!("{path} succeeds"), attempt)).filter(|answer| !is_full(answer))
}

pub fn call(port: u16, path: &str, body: &Value) -> Value {
    call_unless_full(port, path, body).expect("the store has room")
}

/// A client that uses only one member. Like the model, it keeps its session from one acquire to the next.
pub struct EtcdClient {
    port: u16,
    key: String,
    lease: Duration,
    lease_id: Value,
}

impl EtcdClient {
    pub fn new(port: u16, number: u32) -> EtcdClient {
        EtcdClient { port, key: format!("lock{number:04}"), lease: Duration::ZERO, lease_id: Value::Null }
    }
}

impl LockClient for EtcdClient {
    fn acquire(&mut self, lease: Duration) -> Option<u64> {
        if self.lease != lease {
            self.lease_id =
                call_unless_full(self.port, "lease/grant", &json!({ "TTL": lease.as_secs() }))?["ID"].take();
            self.lease = lease;
        }
        let put = json!({ "key": self.key, "lease": self.lease_id });
        let queue = json!({ "key": "lock", "range_end": "lock////", "sort_target": "CREATE", "sort_order": "ASCEND" });
        let both = json!({ "success": [{ "request_put": put }, { "request_range": queue }] });
        let answer = call_unless_full(self.port, "kv/txn", &both)?;
        let oldest = &answer["responses"][1]["response_range"]["kvs"][0];
        if oldest["key"] != self.key {
            self.release();
            return None;
        }
        Some(oldest["create_revision"].as_str().unwrap().parse().unwrap())
    }

    fn renew(&mut self, _lease: Duration) -> bool {
        let answer = call_unless_full(self.port, "lease/keepalive", &json!({ "ID": self.lease_id }));
        // The gateway omits the TTL of an unknown lease, which is zero.
        answer.is_some_and(|answer| answer["result"]["TTL"].is_string())
    }

    fn release(&mut self) -> bool {
        let answer = call_unless_full(self.port, "kv/deleterange", &json!({ "key": self.key }));
        answer.is_some_and(|answer| answer["deleted"] == "1")
    }
}
