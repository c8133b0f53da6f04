//! Finds the tools that tests and examples need, and installs those that are missing.

mod list;
mod private;
mod system;

pub use private::search_path;

use crate::process;
use list::{Private, TOOLS, Tool};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::process::Command;
use std::sync::Mutex;

/// The tools that this process has tried to install, so that nobody is asked twice.
static TRIED: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());

/// The tools that were searched for: the version of each, or `None` if it is missing.
pub struct Tools(BTreeMap<&'static str, Option<String>>);

/// A way to install: the packages that it needs for a tool, and the function that installs them.
type Source = (fn(&Tool) -> Option<&'static str>, fn(&str) -> io::Result<()>);

impl Tools {
    /// Searches for these tools, and puts missing ones under `target`. The rest is installed for the whole system after
    /// a yes. With `CI=true`, that comes first.
    pub fn find_or_install<'a>(names: impl Iterator<Item = &'a &'static str>) -> Tools {
        let names: BTreeSet<_> = names.collect();
        let mut tools = Tools(names.into_iter().map(|name| (*name, version(tool(name).probe))).collect());
        let mut tried = TRIED.lock().expect("no installation panics");
        let mut missing: Vec<&Tool> =
            tools.0.keys().filter(|name| tried.insert(name)).map(|name| tool(name)).collect();
        let mut sources: [Source; 4] = [
            (|tool| matches!(tool.private, Private::Debian).then_some(tool.packages), private::unpack_debian),
            (
                |tool| if let Private::Conda(package) = tool.private { Some(package) } else { None },
                private::install_conda,
            ),
            (
                |tool| if let Private::CondaApart(package) = tool.private { Some(package) } else { None },
                private::install_conda_apart,
            ),
            (|tool| Some(tool.packages).filter(|it| !it.is_empty()), system::install),
        ];
        if process::is_ci() {
            sources.rotate_right(1);
        }
        for (packages_of, install) in sources {
            missing.retain(|tool| tools.version(tool.name).is_none());
            let packages: Vec<&str> = missing.iter().copied().filter_map(packages_of).collect();
            if let Err(error) = install(&packages.join(" ")) {
                println!("{} could not be installed: {error}", packages.join(" "));
            }
            tools.0.extend(missing.iter().map(|tool| (tool.name, version(tool.probe))));
        }
        tools
    }

    /// Says which of these tools are missing and how to install them; `None` if all exist.
    pub fn problem(&self, names: &[&str]) -> Option<String> {
        let missing: Vec<&str> = names.iter().copied().filter(|name| self.version(name).is_none()).collect();
        let packages: Vec<&str> = missing.iter().map(|name| tool(name).packages).collect();
        let cure = match packages.contains(&"") {
            true => "from conda-forge, so install micromamba".to_owned(),
            false => format!("on Debian: apt-get install {}", packages.join(" ")),
        };
        (!missing.is_empty()).then(|| format!("needs {} ({cure})", missing.join(" and ")))
    }

    /// The version of a tool; `None` if it is missing.
    pub fn version(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.as_deref()
    }
}

fn tool(name: &str) -> &'static Tool {
    TOOLS.iter().find(|tool| tool.name == name).unwrap_or_else(|| panic!("{name} is missing in TOOLS"))
}

/// The name as the list of tools has it; `None` if it is no tool.
pub fn known(name: &str) -> Option<&'static str> {
    TOOLS.iter().map(|tool| tool.name).find(|known| *known == name)
}

fn version(probe: &str) -> Option<String> {
    process::output_of(Command::new("/bin/sh").args(["-c", probe])).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_tool_is_named_with_its_packages() {
        let tools = Tools([("node", Some("v26".to_owned())), ("curl", None)].into());
        assert_eq!(tools.problem(&["node"]), None);
        let problem = tools.problem(&["node", "curl"]);
        assert_eq!(problem.as_deref(), Some("needs curl (on Debian: apt-get install curl)"));
    }

    #[test]
    fn a_program_that_fails_or_does_not_exist_is_missing() {
        assert_eq!(version("echo 1.2").as_deref(), Some("1.2"));
        assert_eq!(version("false"), None);
        assert_eq!(version("no-such-program-anywhere"), None);
    }
}
