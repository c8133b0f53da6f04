//! The servers that a test can start, and the names by which projects refer to them.

pub struct KnownServer {
    /// The key in a try file.
    pub key: &'static str,
    pub port: u16,
    /// The package in Debian and Ubuntu; `None` if there is none.
    pub package: Option<&'static str>,
    /// Words in the names of images, URL schemes and variables. ZooKeeper, etcd and Consul have none, because
    /// they often serve other software, and naming them starts all servers anew for each run.
    names: &'static str,
    /// Client libraries for Python, Node, Go and Java.
    clients: &'static str,
}

pub const SERVERS: &[KnownServer] = &[
    KnownServer {
        key: "redis",
        port: 6379,
        package: Some("redis-server"),
        names: "redis rediss valkey",
        clients: "redis valkey django-redis aioredis python-redis-lock pottery ioredis iovalkey redlock bull bullmq \
                  go-redis redigo rueidis redsync redislock jedis lettuce-core redisson redisson-spring-boot-starter \
                  spring-boot-starter-data-redis spring-integration-redis",
    },
    KnownServer {
        key: "postgres",
        port: 5432,
        package: Some("postgresql"),
        names: "postgres postgresql postgis pgvector timescaledb pg pgport",
        clients: "psycopg psycopg2 psycopg2-binary asyncpg pg8000 pg pg-promise postgres adapter-pg pgx pq postgresql",
    },
    KnownServer {
        key: "mysql",
        port: 3306,
        package: Some("mariadb-server"),
        names: "mysql mysql2 mariadb",
        clients: "mysqlclient pymysql aiomysql asyncmy mysql-connector-python mysql mysql2 mariadb mysql-connector-j \
                  mysql-connector-java mariadb-java-client",
    },
    KnownServer {
        key: "etcd",
        port: 2379,
        package: Some("etcd-server"),
        names: "",
        clients: "etcd etcd3 etcd3gw jetcd-core",
    },
    KnownServer {
        key: "zookeeper",
        port: 2181,
        package: Some("zookeeper"),
        names: "",
        clients: "kazoo zk curator-recipes",
    },
    KnownServer {
        key: "consul",
        port: 8500,
        package: None,
        names: "",
        clients: "consul python-consul py-consul consul-api",
    },
];

impl KnownServer {
    /// The server that a word in this text names, as in `bitnami/redis`, `postgresql+asyncpg` or `REDIS_PORT`.
    pub(super) fn named_in(text: &str) -> Option<&'static KnownServer> {
        let text = text.to_ascii_lowercase();
        let words: Vec<&str> = text.split(|letter: char| !letter.is_ascii_alphanumeric()).collect();
        SERVERS.iter().find(|server| server.names.split_whitespace().any(|name| words.contains(&name)))
    }

    pub(super) fn has_client_in(&self, dependencies: &[&str]) -> bool {
        self.clients.split_whitespace().any(|client| dependencies.contains(&client))
    }
}
