//! Finds the way from one folder to another.

use std::path::{Component, Path, PathBuf};

/// The relative path from one absolute folder to another.
pub(crate) fn relative_path(here: &Path, there: &Path) -> PathBuf {
    let (mut from, mut to) = (here.components().peekable(), there.components().peekable());
    while from.peek().is_some() && from.peek() == to.peek() {
        from.next();
        to.next();
    }
    let up = from.map(|_| Component::ParentDir.as_os_str());
    let way: PathBuf = up.chain(to.map(Component::as_os_str)).collect();
    if way.as_os_str().is_empty() { PathBuf::from(".") } else { way }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn relative_paths_go_up_and_down() {
        let way = |here, there| relative_path(Path::new(here), Path::new(there));
        assert_eq!(way("/a/b/mine", "/a/fencepost/crates"), Path::new("../../fencepost/crates"));
        assert_eq!(way("/a", "/a/b"), Path::new("b"));
        assert_eq!(way("/a", "/a"), Path::new("."));
    }
}
