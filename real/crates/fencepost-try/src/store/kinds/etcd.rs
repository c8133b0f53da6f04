//! A single member of etcd.

use super::row::{Ready, Row, USUAL};

pub const ROW: Row = Row {
    name: "etcd",
    option: "etcd",
    port: 2379,
    files: &["etcd"],
    package: Some("etcd-server"),
    command: |start| {
        let url = format!("http://127.0.0.1:{}", start.port);
        let clients = format!("--listen-client-urls {url} --advertise-client-urls {url}");
        Ok(start.with(&format!("--data-dir data {clients} --listen-peer-urls http://127.0.0.1:0")))
    },
    ready: Ready::Prints("ready to serve client requests"),
    ..USUAL
};
