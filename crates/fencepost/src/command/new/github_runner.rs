//! Installs fencepost on a GitHub Actions runner.

use super::source::Source;
use super::{CreatedFiles, unwritable};
use fencepost_sweep::Refused;
use fencepost_sweep::store::quoted;
use std::path::Path;

/// The path of fencepost's source in the user's repository.
const SOURCE: &str = ".github/fencepost-source.tar.gz";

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
            (revision.clone(), format!("cargo install --git {} --rev {revision} fencepost", job_word(&url)?))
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
            cargo install --path ~/fencepost-source/crates/fencepost"
            );
            (format!("${{{{ hashFiles('{SOURCE}') }}}}"), build)
        }
        None => {
            created.note(
                "This program came without its source. Set the repository's variable FENCEPOST_URL to the address \
                 of a release archive, or use `--binary URL`."
                    .to_owned(),
            );
            let variable = "        env:\n          FENCEPOST_URL: ${{ vars.FENCEPOST_URL }}\n";
            return Ok(download(
                variable,
                "\"${FENCEPOST_URL:?set it to the address of a release archive}\"",
            ));
        }
    };
    created.note(
        "The runner builds fencepost once, and caches it. With `--binary URL`, it downloads a release archive instead."
            .to_owned(),
    );
    Ok(format!(
        "      - uses: actions/cache@v6
        with:
          path: ~/fencepost
          key: fencepost-program-${{{{ runner.arch }}}}-{key}
      - name: Install fencepost
        run: |
          if ! test -x ~/fencepost/bin/fencepost; then
            {build} --locked --root ~/fencepost
          fi
          echo ~/fencepost/bin >> \"$GITHUB_PATH\"
"
    ))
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
        run: |
          python3 -m pip install --no-deps --target ~/fencepost {wheel}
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
