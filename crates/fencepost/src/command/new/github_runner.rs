//! Installs and builds programs on a GitHub Actions runner.

use super::source::Source;
use super::{CreatedFiles, unwritable};
use fencepost_sweep::Refused;
use fencepost_sweep::store::quoted;
use std::path::Path;

/// The path of fencepost's source in the user's repository.
const SOURCE: &str = ".github/fencepost-source.tar.gz";
/// The compiler for fencepost. The toolchain file of the user's repository must not choose it.
const RUST: &str = env!("CARGO_PKG_RUST_VERSION");

/// The steps of a workflow that install fencepost: from the archive or wheel at `binary`, or else from the
/// source of this program.
pub(super) fn install_step(binary: Option<&str>, created: &mut CreatedFiles) -> Result<String, Refused> {
    if let Some(url) = binary {
        let word = job_word(url)?;
        return Ok(if url.ends_with(".whl") { install_wheel(&word) } else { download("", &word) });
    }
    let (key, build) = match Source::find() {
        Some(Source::Git { url, revision }) => {
            let revision = job_word(&revision)?;
            (
                revision.clone(),
                format!("cargo +{RUST} install --git {} --rev {revision} fencepost", job_word(&url)?),
            )
        }
        Some(source) => {
            let path = Path::new(SOURCE);
            if path.exists() {
                created.keep(path);
            } else {
                created.write(path, source.archive().map_err(|error| unwritable(path, &error))?)?;
            }
            let build = format!(
                "mkdir -p ~/fencepost-source
            tar -xzf {SOURCE} -C ~/fencepost-source
            cargo +{RUST} install --path ~/fencepost-source/crates/fencepost"
            );
            (format!("${{{{ hashFiles('{SOURCE}') }}}}"), build)
        }
        None => {
            created.note(
                "This program came without its source. Set the repository's variable FENCEPOST_URL to the address \
                 of a release archive, or use `--binary URL`. A pull request from a fork gets no variables, and needs \
                 `--binary`."
                    .to_owned(),
            );
            let variable = "        env:\n          FENCEPOST_URL: ${{ vars.FENCEPOST_URL }}\n";
            return Ok(download(
                variable,
                "\"${FENCEPOST_URL:?set it to the address of a release archive; a fork gets no variables, so write the address here}\"",
            ));
        }
    };
    created.note(
        "The runner builds fencepost once, and caches it. With `--binary URL`, it downloads a release archive instead."
            .to_owned(),
    );
    let step = format!(
        "      - name: Install fencepost
        # `cargo install --git` does not read these flags from fencepost's repository.
        env:
          RUSTFLAGS: --cfg madsim --cfg tokio_unstable
        run: |
          if ! test -x ~/fencepost/bin/fencepost; then
            rustup toolchain install {RUST} --profile minimal
            {build} --locked --root ~/fencepost
          fi
          echo ~/fencepost/bin >> \"$GITHUB_PATH\"
"
    );
    Ok(cached(&step, "~/fencepost", &format!("fencepost-program-${{{{ runner.arch }}}}-{key}")))
}

/// The steps that build the user's Cargo project with this script, and cache the build under this name.
pub(super) fn cargo_build(name: &str, script: &str) -> String {
    let compiler = "      # A cache is never replaced, so its key names the compiler.
      - id: rust
        run: echo \"version=$(rustc -V | cut -d ' ' -f 2)\" >> \"$GITHUB_OUTPUT\"
";
    let build = cached(
        &format!("      - name: Build the project\n        run: |\n          {script}\n"),
        "|\n            ~/.cargo/registry\n            target",
        &format!(
            "{name}-${{{{ runner.os }}}}-${{{{ steps.rust.outputs.version }}}}-${{{{ hashFiles('Cargo.lock') }}}}"
        ),
    );
    format!("{compiler}{build}")
}

/// Puts a step between those that restore and save what it builds.
fn cached(step: &str, path: &str, key: &str) -> String {
    format!(
        "      - uses: actions/cache/restore@v6
        id: cache
        with:
          path: {path}
          key: {key}
{step}      # The build is saved at once, so that it is kept even if a check fails.
      - uses: actions/cache/save@v6
        if: steps.cache.outputs.cache-hit != 'true'
        with:
          path: {path}
          key: ${{{{ steps.cache.outputs.cache-primary-key }}}}
"
    )
}

/// Warns if a workflow was written into a `.github` that is not in the root of its repository.
pub(super) fn note_subfolder(workflow: &Path, created: &mut CreatedFiles) {
    let Ok(path) = workflow.canonicalize() else { return };
    let folder = path.ancestors().find(|it| it.ends_with(".github")).and_then(Path::parent);
    let root = folder.and_then(|folder| folder.ancestors().find(|it| it.join(".git").exists()));
    if let Some(inner) = folder.zip(root).and_then(|(folder, root)| folder.strip_prefix(root).ok())
        && inner != Path::new("")
    {
        let inner = quoted(&inner.to_string_lossy());
        created.note(format!(
            "GitHub will not run this workflow: it looks only in the root of the repository, and this is its folder \
             {inner}. Type the command in the root. Or move the workflow to `.github/workflows` there, set \
             `defaults.run.working-directory` to {inner}, and put that folder before the paths that its actions get."
        ));
    }
}

/// The step that downloads a release archive. `url` is a word for the shell.
fn download(variables: &str, url: &str) -> String {
    format!(
        "      - name: Install fencepost
{variables}        run: |
          mkdir -p ~/fencepost
          curl -fsSL {url} | tar -xz -C ~/fencepost --strip-components=1
          echo ~/fencepost >> \"$GITHUB_PATH\"
"
    )
}

/// The step that installs a wheel, outside the project's own Python. `wheel` is a word for the shell.
fn install_wheel(wheel: &str) -> String {
    format!(
        "      - name: Install fencepost
        # Only the wheel's executable is needed, which runs without Python.
        run: |
          python3 -m pip install --no-deps --ignore-requires-python --target ~/fencepost {wheel}
          echo ~/fencepost/bin >> \"$GITHUB_PATH\"
"
    )
}

/// Quotes a word for a script in a job file. Fails if it has a line break, which would end the script's block.
pub(super) fn job_word(word: &str) -> Result<String, Refused> {
    if word.contains('\n') {
        return Err(Refused::bad(
            format!("{word:?} contains a line break"),
            "a job file needs it in one line",
        ));
    }
    Ok(quoted(word))
}
