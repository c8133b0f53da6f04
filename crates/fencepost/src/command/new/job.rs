//! `fencepost new job`: a commented job file to start from.

use super::write;
use crate::typed_command::quoted_path;
use fencepost_jobfile::FILE;
use fencepost_sweep::Refused;
use std::path::{Path, PathBuf};

pub(super) const TEMPLATE: &str = include_str!("job.toml");

/// Writes a template job file, by default `lock.toml`, and returns the message for the user.
pub(super) fn new(out: Option<&Path>) -> Result<String, Refused> {
    let path = out.map_or(PathBuf::from(FILE), Path::to_owned);
    write(&path, TEMPLATE)?;
    Ok(format!("Wrote  {}\nNext   fencepost compare {}\n", path.display(), quoted_path(&path)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_jobfile::{JobLock, parse_job};

    fn lock_of(text: &str) -> JobLock {
        let no_logs = |name: &str| -> Result<Vec<u8>, String> { Err(format!("no log is called {name}")) };
        let vocabulary = crate::catalogue().vocabulary();
        parse_job(FILE, text, &vocabulary, &no_logs)
            .unwrap_or_else(|diagnostics| panic!("{diagnostics}"))
            .locks
            .remove(0)
    }

    #[test]
    fn the_file_to_start_from_is_right_and_says_everything() {
        let lock = lock_of(TEMPLATE);
        assert_eq!(lock.variant.preset.as_ref().map(|chosen| chosen.preset.name), Some("redisson-rlock"));
        let environment = &lock.environment;
        assert!(environment.pause.is_some() && environment.unreachable.is_some());
        assert!(environment.round_trip.is_some() && environment.clock.is_some());
        assert!(environment.failover.is_some() && environment.holds.is_some());
        assert!(lock.headroom.is_some() && !lock.margins.is_empty());
    }

    #[test]
    fn the_example_of_the_page_is_right() {
        let page = include_str!("../../../../../docs/ci.md");
        let (_, section) = page.split_once("\n## Headroom\n").expect("the page has this section");
        let (_, rest) = section.split_once("```toml\n").expect("the section has a TOML example");
        let (example, _) = rest.split_once("```").expect("the code block ends");
        assert!(lock_of(example).environment.pause.is_some());
    }
}
