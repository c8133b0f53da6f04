//! The systems that are part of the program, with the sources of their clients.

use fencepost_model::Digest;
use std::hash::Hash;
use std::path::{Path, PathBuf};
use std::{fs, io};

macro_rules! files {
    ($($path:literal)*) => { &[$(($path, include_str!(concat!("../../../systems/", $path)))),*] };
}

/// The name and the text of each system file. Those of fencepost-tokio are built from a clone.
pub const SHIPPED_SYSTEMS: &[(&str, &str)] = files!(
    "consul.toml" "etcd.toml" "etcd-plain.toml" "kubernetes.toml" "postgres.toml" "redis.toml"
    "redis-cluster.toml" "redis-resharding.toml" "redlock.toml" "sentinel.toml" "zookeeper.toml"
);

const SOURCES: &[(&str, &str)] = files!(
    "go/build.sh" "go/go.mod" "go/go.sum" "go/protocol/protocol.go" "go/cmd/consul/main.go" "go/cmd/etcd/main.go"
    "go/cmd/etcd-mutex/main.go" "go/cmd/kubernetes/main.go" "go/cmd/postgres/main.go" "go/cmd/redlock/main.go"
    "python/install.sh" "python/requirements.txt" "python/protocol.py" "python/redis_client.py"
    "python/zookeeper_client.py" "servers/postgres.sh" "servers/redis-cluster.sh"
);

/// The folder for these very files, so that two releases never share one.
pub(crate) fn folder_in(parent: &Path) -> PathBuf {
    let mut digest = Digest::default();
    (SHIPPED_SYSTEMS, SOURCES).hash(&mut digest);
    parent.join(format!("{:016x}", digest.value()))
}

/// Writes the files that are missing or have changed. Another process may be using the others.
pub(crate) fn unpack(folder: &Path) -> io::Result<()> {
    for (name, text) in SHIPPED_SYSTEMS.iter().chain(SOURCES).chain(&[(".gitignore", "*\n")]) {
        let path = folder.join(name);
        if !fs::read(&path).is_ok_and(|known| known == text.as_bytes()) {
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::write(path, text)?;
        }
    }
    Ok(())
}
