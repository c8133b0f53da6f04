//! Clones fencepost on the CI runner, if the user's package has a path dependency on it.

use super::super::github_runner::job_word;
use super::super::{CreatedFiles, source};
use fencepost_sweep::Refused;
use fencepost_sweep::store::quoted;
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

/// The step of the workflow that clones fencepost to where `Cargo.toml` expects it. Empty if the
/// package gets fencepost in another way.
pub(super) fn step(created: &mut CreatedFiles) -> Result<String, Refused> {
    let Some(checkout) = checkout(Path::new("Cargo.toml"))? else { return Ok(String::new()) };
    let git = |args: &[&str]| {
        let output = Command::new("git").arg("-C").arg(&checkout).args(args).output().ok()?;
        let text = String::from_utf8(output.stdout).ok()?.trim().to_owned();
        (output.status.success() && !text.is_empty()).then_some(text)
    };
    let folder = quoted(&checkout.to_string_lossy());
    let help = "clone fencepost there, or depend on it with `git = URL`";
    let commit = git(&["rev-parse", "HEAD"])
        .ok_or_else(|| Refused::bad(format!("{folder} is no Git repository"), help))?;
    let url = git(&["remote", "get-url", "origin"]).or_else(|| {
        let local = fs::canonicalize(&checkout).ok()?.to_string_lossy().into_owned();
        created.note(format!(
            "{folder} has no remote `origin`: put a URL that the runner can reach for {local}"
        ));
        Some(local)
    });
    let url = job_word(&source::without_credentials(&url.unwrap_or_default()))?;
    Ok(format!(
        "      # Cargo.toml expects it there.
      - name: Get fencepost
        run: |
          git clone --quiet {url} {folder}
          git -C {folder} checkout --quiet {commit}
"
    ))
}

/// Whether the current folder has a Cargo package that depends on fencepost.
pub(super) fn is_lock_project() -> bool {
    let manifest = fs::read_to_string("Cargo.toml").ok().and_then(|text| text.parse::<toml::Table>().ok());
    manifest.is_some_and(|it| it.get("dependencies").is_some_and(|all| all.get("fencepost").is_some()))
}

/// Returns the local fencepost checkout that the user's `Cargo.toml` depends on by a `../` path, if any.
fn checkout(manifest: &Path) -> Result<Option<PathBuf>, Refused> {
    let text = fs::read_to_string(manifest).map_err(|_| {
        let help =
            "`fencepost new lock mine` writes a project to start from; type this command in its folder";
        Refused::bad("there is no Cargo.toml here", help)
    })?;
    let manifest: toml::Table = toml::from_str(&text).map_err(|error| {
        Refused::bad(format!("Cargo.toml cannot be read: {}", error.message()), "mend it first")
    })?;
    let path =
        manifest.get("dependencies").and_then(|all| all.get("fencepost")).and_then(|it| it.get("path"));
    let path = path.and_then(toml::Value::as_str).map(Path::new);
    let is_outside = |path: &&Path| path.components().next() == Some(Component::ParentDir);
    Ok(path
        .filter(is_outside)
        .and_then(|path| path.ancestors().find(|folder| source::is_checkout(folder)))
        .map(Path::to_owned))
}
