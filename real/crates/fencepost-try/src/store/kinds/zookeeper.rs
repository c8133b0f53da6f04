//! A standalone ZooKeeper.

use super::row::{Ready, Row, USUAL, words};

pub const ROW: Row = Row {
    name: "ZooKeeper",
    option: "zookeeper",
    port: 2181,
    files: &["zookeeper.jar"],
    package: Some("zookeeper"),
    version: |archive| {
        words("java -cp").chain([archive, "org.apache.zookeeper.Version".to_owned()]).collect()
    },
    command: |start| {
        let settings = format!("clientPort={}\nclientPortAddress=127.0.0.1\n{SETTINGS}", start.port);
        std::fs::write(start.folder.join("zoo.cfg"), settings)?;
        let main = start.with("org.apache.zookeeper.server.ZooKeeperServerMain ./zoo.cfg");
        Ok(words("java -Xmx64m -cp").chain(main).collect())
    },
    ready: Ready::Answers("srvr", "Mode:"),
    ..USUAL
};

const SETTINGS: &str = "tickTime=2000\ndataDir=./data\nadmin.enableServer=false\nmaxClientCnxns=0\nforceSync=no\npreAllocSize=64\n";
