//! Compares what an operator's action does to a lock on real servers and on their model.
//!
//! These servers run in real time. Each case states its expected [`story::Observation`], and both sides have to
//! give it. With `--nocapture`, the failovers of Redis also print how long there were two primaries.

mod etcd_cases;
mod etcd_client;
mod etcd_cluster;
mod model;
mod process;
mod redis_cases;
mod redis_client;
mod redis_cluster;
mod story;
#[allow(dead_code, unused_imports, reason = "the other tests of programs use the rest")]
#[path = "../../support.rs"]
mod support;
