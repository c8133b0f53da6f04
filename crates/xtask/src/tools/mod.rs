//! The compilers, interpreters and servers that the examples need, and where to get them.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::process::Command;

use crate::process;

struct Tool {
    name: &'static str,
    /// A command that prints the tool's version or location, and fails unless the tool is fully installed.
    probe: &'static [&'static str],
    /// The Debian packages that contain the tool.
    packages: &'static [&'static str],
}

const TOOLS: &[Tool] = &[
    Tool { name: "redis-server", probe: &["redis-server", "--version"], packages: &["redis-server"] },
    Tool { name: "promtool", probe: &["promtool", "--version"], packages: &["prometheus"] },
    Tool { name: "etcd", probe: &["etcd", "--version"], packages: &["etcd-server"] },
    // Debian installs ZooKeeper, PostgreSQL and MariaDB outside a user's `PATH`.
    Tool { name: "zookeeper", probe: &["ls", "/usr/share/java/zookeeper.jar"], packages: &["zookeeper"] },
    Tool {
        name: "postgres",
        probe: &["sh", "-c", "postgres --version || ls /usr/lib/postgresql/*/bin/postgres"],
        packages: &["postgresql"],
    },
    Tool {
        name: "mariadbd",
        probe: &["sh", "-c", "mariadbd --version || /usr/sbin/mariadbd --version"],
        packages: &["mariadb-server"],
    },
    Tool {
        name: "php",
        probe: &[
            "php",
            "-r",
            "require 'Symfony/Component/Lock/autoload.php'; new Redis(); echo PHP_VERSION;",
        ],
        packages: &["php-cli", "php-redis", "php-symfony-lock"],
    },
    Tool {
        name: "python3",
        // Import `ensurepip` to check that virtual environments work: Debian packages them separately.
        probe: &["python3", "-c", "import ensurepip, sys; print(sys.version)"],
        packages: &["python3", "python3-venv"],
    },
    Tool { name: "node", probe: &["node", "--version"], packages: &["nodejs"] },
    Tool { name: "npm", probe: &["npm", "--version"], packages: &["npm"] },
    Tool { name: "go", probe: &["go", "version"], packages: &["golang-go"] },
    Tool { name: "javac", probe: &["javac", "-version"], packages: &["default-jdk-headless"] },
    Tool { name: "mvn", probe: &["mvn", "--version"], packages: &["maven"] },
    Tool { name: "valgrind", probe: &["valgrind", "--version"], packages: &["valgrind"] },
    Tool { name: "cargo", probe: &["cargo", "--version"], packages: &["cargo"] },
];

/// The tools that were searched for: the version of each, or `None` if it is missing.
pub struct Tools(BTreeMap<&'static str, Option<String>>);

impl Tools {
    /// Searches for these tools. Installs the missing ones if apt exists and needs no password.
    pub fn find_or_install<'a>(names: impl Iterator<Item = &'a &'static str>) -> Tools {
        let names: BTreeSet<_> = names.collect();
        let mut tools = Tools(names.into_iter().map(|name| (*name, version(tool(name)))).collect());
        let missing: Vec<&Tool> =
            tools.0.iter().filter(|(_, version)| version.is_none()).map(|(name, _)| tool(name)).collect();
        if !missing.is_empty()
            && let Some(apt) = apt()
        {
            let packages: Vec<&str> = missing.iter().flat_map(|tool| tool.packages).copied().collect();
            println!("installing {}", packages.join(", "));
            // Ignore apt's errors: the caller reports any tool that is still missing.
            let _ = run(&apt, &["update"]);
            let _ = run(&apt, &[&["install", "--yes", "--no-install-recommends"], &packages[..]].concat());
            tools.0.extend(missing.iter().map(|tool| (tool.name, version(tool))));
        }
        tools
    }

    /// Says which of these tools are missing and how to install them; `None` if all exist.
    pub fn problem(&self, names: &[&str]) -> Option<String> {
        let missing: Vec<&str> = names.iter().copied().filter(|name| self.version(name).is_none()).collect();
        let packages: Vec<&str> = missing.iter().flat_map(|name| tool(name).packages).copied().collect();
        (!missing.is_empty()).then(|| {
            format!("needs {} (on Debian: apt-get install {})", missing.join(" and "), packages.join(" "))
        })
    }

    /// The version of a tool; `None` if it is missing.
    pub fn version(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.as_deref()
    }
}

fn tool(name: &str) -> &'static Tool {
    TOOLS.iter().find(|tool| tool.name == name).unwrap_or_else(|| panic!("{name} is missing in TOOLS"))
}

fn version(tool: &Tool) -> Option<String> {
    let output = Command::new(tool.probe[0]).args(&tool.probe[1..]).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The command that installs packages without asking for a password; `None` if there is none.
fn apt() -> Option<Vec<&'static str>> {
    const APT: [&str; 3] = ["env", "DEBIAN_FRONTEND=noninteractive", "apt-get"];
    let is_root = Command::new("id").arg("-u").output().is_ok_and(|output| output.stdout == b"0\n");
    if !process::succeeds("apt-get", &["--version"]) {
        None
    } else if is_root {
        Some(APT.to_vec())
    } else {
        process::succeeds("sudo", &["-n", "true"]).then(|| [&["sudo", "-n"], &APT[..]].concat())
    }
}

fn run(program: &[&str], args: &[&str]) -> io::Result<()> {
    let mut command = Command::new(program[0]);
    command.args(&program[1..]).args(args);
    process::run(command)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_tool_is_named_with_its_packages() {
        let tools = Tools([("node", Some("v20".to_owned())), ("npm", None)].into());
        assert_eq!(tools.problem(&["node"]), None);
        let problem = tools.problem(&["node", "npm"]);
        assert_eq!(problem.as_deref(), Some("needs npm (on Debian: apt-get install npm)"));
    }

    #[test]
    fn a_program_that_fails_or_does_not_exist_is_missing() {
        let probe = |probe| version(&Tool { name: "x", probe, packages: &[] });
        assert_eq!(probe(&["echo", "1.2"]).as_deref(), Some("1.2\n"));
        assert_eq!(probe(&["false"]), None);
        assert_eq!(probe(&["no-such-program-anywhere"]), None);
    }
}
