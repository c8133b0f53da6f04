//! The command line, files and readiness check for each kind of server.
//!
//! All settings that affect locks keep their defaults, which for MariaDB are those of MySQL. Syncing is off, because no power is cut.

use crate::scratch;
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ServerKind {
    #[default]
    Redis,
    Etcd,
    Zookeeper,
    Consul,
    Postgres,
    /// MariaDB, which speaks the protocol of MySQL.
    Mysql,
}

impl ServerKind {
    /// Whether fencepost can neither read nor restore this server's data.
    pub const fn is_opaque(self) -> bool {
        matches!(self, ServerKind::Etcd | ServerKind::Zookeeper | ServerKind::Consul)
    }

    pub const fn name(self) -> &'static str {
        match self {
            ServerKind::Redis => "Redis",
            ServerKind::Etcd => "etcd",
            ServerKind::Zookeeper => "ZooKeeper",
            ServerKind::Consul => "Consul",
            ServerKind::Postgres => "PostgreSQL",
            ServerKind::Mysql => "MariaDB",
        }
    }

    /// The kind of server that speaks the protocol with this name; `None` if fencepost itself answers.
    pub fn named(protocol: &str) -> Option<ServerKind> {
        [ServerKind::Redis, ServerKind::Postgres, ServerKind::Mysql]
            .into_iter()
            .find(|it| it.name() == protocol)
    }

    /// Names a server of this kind, such as `etcd behind port 2379`.
    pub fn describe(self, port: u16, uses_model: bool) -> String {
        let name = match self {
            ServerKind::Redis if uses_model => "the model of Redis",
            ServerKind::Redis => "a `redis-server`",
            kind => kind.name(),
        };
        format!("{name} behind port {port}")
    }

    /// Finds the server's program or archive. The error says what to install.
    pub fn installed(self) -> io::Result<PathBuf> {
        let (file, package) = match self {
            ServerKind::Redis => ("redis-server", "the package redis-server"),
            ServerKind::Etcd => ("etcd", "the package etcd-server"),
            ServerKind::Zookeeper => ("zookeeper.jar", "the package zookeeper"),
            ServerKind::Consul => ("consul", "a release of Consul"),
            ServerKind::Postgres => ("postgres", "the package postgresql"),
            ServerKind::Mysql => ("mariadbd", "the package mariadb-server"),
        };
        let mut folders: Vec<PathBuf> =
            std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()).collect();
        folders.extend(["/usr/sbin", "/usr/share/java"].map(PathBuf::from));
        let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
        folders.extend(versions.map(|version| version.path().join("bin")).max());
        let names = [file].into_iter().chain((self == ServerKind::Redis).then_some("valkey-server"));
        let found =
            names.flat_map(|name| folders.iter().map(move |it| it.join(name))).find(|path| path.is_file());
        found.ok_or_else(|| io::Error::other(format!("`{file}` was not found; it comes with {package}")))
    }

    /// The name and version of the installed server, such as `Redis 7.0.15`.
    pub fn version(self) -> io::Result<String> {
        let program = self.installed()?;
        let output = match self {
            ServerKind::Zookeeper => {
                Command::new("java").arg("-cp").arg(program).arg("org.apache.zookeeper.Version").output()?
            }
            _ => Command::new(program).arg("--version").output()?,
        };
        let text = scratch::stdout_of(&output)?;
        let mut numbers = text.split(|c: char| !c.is_ascii_digit() && c != '.');
        Ok(format!("{} {}", self.name(), numbers.find(|it| it.contains('.')).unwrap_or("of unknown version")))
    }
}

/// How to tell that a server is ready.
pub(super) enum Ready {
    Prints(&'static str),
    /// The server is ready once its reply to a request (first field) contains the expected text (second
    /// field).
    Answers(&'static str, &'static str),
}

/// The kind and configuration of a real server that is to be started.
#[derive(Debug, Default)]
pub struct ServerRecipe {
    pub(super) kind: ServerKind,
    /// Further options of Redis, separated by spaces.
    pub(super) options: String,
    /// The configuration of a sentinel; `None` for every other server.
    pub(super) sentinel: Option<String>,
    /// Port redirections for this server's connections to other servers: the port that it dials, and the port
    /// that it reaches.
    pub(super) peers: Vec<(u16, u16)>,
    /// The distance of the server's wall clock from the true time, in nanoseconds.
    pub(super) clock_error: i64,
}

impl From<ServerKind> for ServerRecipe {
    fn from(kind: ServerKind) -> ServerRecipe {
        ServerRecipe { kind, ..ServerRecipe::default() }
    }
}

pub(super) fn free_port() -> io::Result<u16> {
    Ok(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port())
}

impl ServerRecipe {
    /// Prepares the folder in which the server runs, and returns its command line.
    pub(super) fn command(&self, folder: &Path, port: u16) -> io::Result<Vec<String>> {
        let mut words = vec![self.kind.installed()?.display().to_string()];
        let options = match self.kind {
            ServerKind::Redis => {
                std::fs::write(folder.join("redis.conf"), self.sentinel.as_deref().unwrap_or("save ''\n"))?;
                format!("./redis.conf --port {port} --bind 127.0.0.1 {}", self.options)
            }
            ServerKind::Etcd => format!(
                "--data-dir data --listen-client-urls http://127.0.0.1:{port} \
                 --advertise-client-urls http://127.0.0.1:{port} --listen-peer-urls http://127.0.0.1:0"
            ),
            ServerKind::Zookeeper => {
                let settings = format!("clientPort={port}\nclientPortAddress=127.0.0.1\n{ZOOKEEPER}");
                std::fs::write(folder.join("zoo.cfg"), settings)?;
                words.splice(..0, ["java", "-Xmx64m", "-cp"].map(String::from));
                "org.apache.zookeeper.server.ZooKeeperServerMain ./zoo.cfg".to_owned()
            }
            ServerKind::Consul => format!(
                "agent -server -bootstrap -node test -data-dir data -bind 127.0.0.1 -http-port {port} \
                 -server-port {} -serf-lan-port {} -serf-wan-port -1 -dns-port -1 \
                 -hcl disable_update_check=true -hcl performance{{raft_multiplier=1}}",
                free_port()?,
                free_port()?
            ),
            ServerKind::Postgres => {
                prepare_postgres(folder)?;
                words.splice(..0, unprivileged().iter().copied().map(String::from));
                format!("-D data -p {port} {POSTGRES}")
            }
            ServerKind::Mysql => {
                prepare_mariadb(folder)?;
                // A server that starts deletes the temporary files of all others in its `tmpdir`.
                let paths = [("datadir", "data"), ("tmpdir", "."), ("init-file", "start.sql")];
                let folders =
                    paths.map(|(option, name)| format!("--{option}={}", folder.join(name).display()));
                words.push("--no-defaults".to_owned());
                words.extend(folders);
                format!("--port={port} {MARIADB} {MARIADB_STORAGE} {AS_MYSQL}")
            }
        };
        words.extend(options.split_whitespace().map(String::from));
        Ok(words)
    }

    pub(super) fn ready(&self) -> Ready {
        match self.kind {
            ServerKind::Redis if self.sentinel.is_some() => Ready::Prints("+slave"),
            ServerKind::Redis => Ready::Prints("Ready to accept connections"),
            ServerKind::Etcd => Ready::Prints("ready to serve client requests"),
            ServerKind::Zookeeper => Ready::Answers("srvr", "Mode:"),
            ServerKind::Consul => {
                Ready::Answers("GET /v1/health/state/passing HTTP/1.0\r\n\r\n", "serfHealth")
            }
            ServerKind::Postgres => Ready::Prints("ready to accept connections"),
            ServerKind::Mysql => Ready::Prints("ready for connections"),
        }
    }

    /// Marks PostgreSQL's shared memory segment for removal, because it would outlive a killed server. Call
    /// this once the server is ready or has failed to start. The segment's id is on line 7 of `postmaster.pid`.
    pub(super) fn started(&self, folder: &Path) -> io::Result<()> {
        if self.kind == ServerKind::Postgres {
            let file = std::fs::read_to_string(folder.join("data/postmaster.pid"))?;
            let id = file.lines().nth(6).and_then(|line| line.split_whitespace().nth(1));
            // Without `CAP_SYS_ADMIN`, even root may not remove the segment of another user.
            let mut command = Command::new(unprivileged()[0]);
            scratch::stdout_of(&command.args(&unprivileged()[1..]).args(["ipcrm", "-m"]).args(id).output()?)?;
        }
        Ok(())
    }
}

const ZOOKEEPER: &str = "tickTime=2000\ndataDir=./data\nadmin.enableServer=false\nmaxClientCnxns=0\nforceSync=no\npreAllocSize=64\n";
const POSTGRES: &str = "-c listen_addresses=127.0.0.1 -c unix_socket_directories= -c fsync=off \
    -c shared_buffers=16MB -c dynamic_shared_memory_type=mmap -c autovacuum=off";
const MARIADB: &str = "--user=root --bind-address=127.0.0.1 --socket=socket --skip-name-resolve --skip-ssl";
const MARIADB_STORAGE: &str = "--innodb-buffer-pool-size=16M --innodb-log-file-size=4M --innodb-use-native-aio=0 \
    --innodb-flush-method=nosync --innodb-stats-persistent=0 --debug-no-sync";
/// The defaults of MySQL 8. `ONLY_FULL_GROUP_BY` is left out, because with it MariaDB refuses queries that MySQL accepts.
const AS_MYSQL: &str = "--character-set-server=utf8mb4 --explicit-defaults-for-timestamp=ON --event-scheduler=ON \
    --innodb-autoinc-lock-mode=2 --lock-wait-timeout=31536000 --max-allowed-packet=64M \
    --sql-mode=STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION";
/// Lets a transaction write a row that has changed since its snapshot, as in MySQL. Older versions lack the setting.
const MARIADB_START: &str =
    "SET @statement = (SELECT IF(COUNT(*), 'SET GLOBAL innodb_snapshot_isolation = OFF', 'DO 0') \
    FROM information_schema.global_variables WHERE variable_name = 'innodb_snapshot_isolation');
EXECUTE IMMEDIATE @statement;
";

/// The command prefix that drops root privileges, because PostgreSQL refuses to run as root.
fn unprivileged() -> &'static [&'static str] {
    match nix::unistd::geteuid().is_root() {
        true => &["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"],
        false => &["env"],
    }
}

/// Copies a cached empty data directory into `folder`, unless it has one. This is ten times faster than creating a
/// new one.
fn copy_template(
    template: &Mutex<Option<PathBuf>>,
    create: fn() -> io::Result<PathBuf>,
    folder: &Path,
) -> io::Result<()> {
    if folder.join("data").exists() {
        return Ok(());
    }
    let mut template = template.lock().unwrap_or_else(PoisonError::into_inner);
    let template = match &*template {
        Some(template) => template,
        None => template.insert(create()?),
    };
    scratch::stdout_of(&Command::new("cp").arg("-a").arg(template).arg(folder).output()?).map(drop)
}

fn prepare_postgres(folder: &Path) -> io::Result<()> {
    static TEMPLATE: Mutex<Option<PathBuf>> = Mutex::new(None);
    // Only a server that was killed has left this file.
    let _ = std::fs::remove_file(folder.join("data/postmaster.pid"));
    copy_template(&TEMPLATE, empty_database, folder)
}

fn prepare_mariadb(folder: &Path) -> io::Result<()> {
    static TEMPLATE: Mutex<Option<PathBuf>> = Mutex::new(None);
    std::fs::write(folder.join("start.sql"), MARIADB_START)?;
    copy_template(&TEMPLATE, system_tables, folder)
}

fn system_tables() -> io::Result<PathBuf> {
    const INSTALL: &str = "mariadb-install-db";
    let (folder, server) = (scratch::folder()?.keep(), ServerKind::Mysql.installed()?);
    let nearby = [".", "../bin", "../scripts"].map(|it| server.with_file_name(it).join(INSTALL));
    let mut command = Command::new(nearby.into_iter().find(|it| it.is_file()).unwrap_or(INSTALL.into()));
    command.arg("--no-defaults").arg(format!("--datadir={}", folder.join("data").display()));
    command.args("--auth-root-authentication-method=normal --skip-test-db".split(' '));
    command.arg("--skip-name-resolve").args(MARIADB_STORAGE.split_whitespace()).env("TMPDIR", &folder);
    let output = command.current_dir(&folder).output();
    scratch::stdout_of(
        &output.map_err(|error| io::Error::other(format!("`{INSTALL}` did not start: {error}")))?,
    )?;
    // The views of `sys` need the performance schema, which is off, and they slow down each reading of the schema.
    let _ = std::fs::remove_dir_all(folder.join("data/sys"));
    std::fs::create_dir(folder.join("data/test"))?;
    Ok(folder.join("data"))
}

fn empty_database() -> io::Result<PathBuf> {
    let folder = scratch::folder()?.keep();
    if nix::unistd::geteuid().is_root() {
        std::os::unix::fs::chown(&folder, Some(65534), None)?;
    }
    let mut command = Command::new(unprivileged()[0]);
    command.args(&unprivileged()[1..]).arg(ServerKind::Postgres.installed()?.with_file_name("initdb"));
    command.args("-D data -A trust -U postgres -E UTF8 --locale=C --no-sync --wal-segsize=1".split(' '));
    scratch::stdout_of(&command.current_dir(&folder).output()?)?;
    Ok(folder.join("data"))
}
