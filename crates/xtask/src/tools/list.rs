//! The compilers, interpreters and servers that tests and examples need, and where to get them.

use Private::{Conda, CondaApart, Debian, Impossible};

pub struct Tool {
    pub name: &'static str,
    /// A shell command that prints the tool's version or location, and fails unless the tool is fully installed.
    pub probe: &'static str,
    /// The Debian packages that contain the tool, separated by spaces; empty if Debian has none that is new enough.
    pub packages: &'static str,
    pub private: Private,
}

/// The source of a copy under `target`.
#[derive(Clone, Copy)]
pub enum Private {
    /// Debian's packages work in any folder.
    Debian,
    /// Debian's packages have absolute paths, so this one comes from conda-forge.
    Conda(&'static str),
    /// Another version of a tool from conda-forge, as `PROGRAM=MAJOR.MINOR`. Its command is `PROGRAM-MAJOR`.
    CondaApart(&'static str),
    Impossible,
}

const fn tool(name: &'static str, probe: &'static str, packages: &'static str, private: Private) -> Tool {
    Tool { name, probe, packages, private }
}

pub const TOOLS: &[Tool] = &[
    tool(
        "shell",
        "for it in sh bash cp sed awk grep tar gzip; do command -v $it || exit; done",
        "bash coreutils sed mawk grep tar gzip",
        Impossible,
    ),
    tool("git", "git --version", "git", Conda("git")),
    tool("shellcheck", "shellcheck --version", "shellcheck", Debian),
    tool("curl", "curl --version", "curl", Debian),
    tool("redis-server", "redis-server --version", "redis-server", Debian),
    tool("redis-server-8", "redis-server-8 --version", "", CondaApart("redis-server=8.8")),
    tool("valkey-server-9", "valkey-server-9 --version", "", CondaApart("valkey-server=9.1")),
    tool("promtool", "promtool --version", "prometheus", Debian),
    tool("etcd", "etcd --version", "etcd-server", Debian),
    tool("consul", "consul version", "", Conda("consul")),
    tool("kube-apiserver", "kube-apiserver --version", "", Conda("kubernetes-server=1.34")),
    // Debian installs ZooKeeper, PostgreSQL and MariaDB outside a user's `PATH`.
    tool("zookeeper", "test -f /usr/share/java/zookeeper.jar && command -v java", "zookeeper", Impossible),
    tool(
        "postgres",
        "psql --version && (postgres --version || ls /usr/lib/postgresql/*/bin/postgres)",
        "postgresql",
        Debian,
    ),
    tool(
        "mariadbd",
        "mariadb --version && (mariadbd --version || /usr/sbin/mariadbd --version)",
        "mariadb-server",
        Debian,
    ),
    tool(
        "php",
        "php -r \"require 'Symfony/Component/Lock/autoload.php'; new Redis(); echo PHP_VERSION;\"",
        "php-cli php-redis php-symfony-lock",
        Impossible,
    ),
    // Import `ensurepip` to check that virtual environments work: Debian packages them separately.
    tool(
        "python3",
        "python3 -c 'import ensurepip, sys; assert sys.version_info >= (3, 15); print(sys.version)'",
        "",
        Conda("python=3.15"),
    ),
    tool(
        "node",
        "node -p 'assert(parseInt(process.versions.node) >= 26); process.version'",
        "",
        Conda("nodejs=26"),
    ),
    tool("npm", "npm --version", "", Conda("nodejs=26")),
    // An older Go fetches the release that `go.mod` asks for.
    tool("go", "go version", "", Conda("go-nocgo")),
    tool("javac", "javac --release 25 -version", "", Conda("openjdk=25")),
    tool("mvn", "mvn --version", "maven", Conda("maven")),
    tool("chromium", "chromium --version", "chromium", Impossible),
    tool("valgrind", "valgrind --version", "valgrind", Impossible),
    tool("cargo", "cargo --version", "cargo", Impossible),
];
