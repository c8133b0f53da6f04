//! Installs fencepost on a GitHub Actions runner, without a Rust toolchain.

use super::{CreatedFiles, unwritable};
use fencepost_explore::Refused;
use fencepost_explore::store::quoted;
use flate2::Compression;
use flate2::write::GzEncoder;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::Command;

/// The path of the compressed fencepost binary in the user's repository.
const EMBEDDED: &str = ".github/fencepost.gz";

/// The step of a workflow that installs fencepost: from the archive at the URL `binary`, or else
/// from a copy of this program, which is written into the repository.
pub(super) fn install_step(binary: Option<&str>, created: &mut CreatedFiles) -> Result<String, Refused> {
    let unpack = match binary {
        Some(url) => format!("curl -fsSL {} | tar -xz -C ~/fencepost --strip-components=1", job_word(url)?),
        None => {
            embed(Path::new(EMBEDDED), created)?;
            format!("gzip -dc {EMBEDDED} > ~/fencepost/fencepost")
        }
    };
    Ok(format!(
        "      - name: Install fencepost
        run: |
          mkdir -p ~/fencepost
          {unpack}
          chmod +x ~/fencepost/fencepost
          echo ~/fencepost >> \"$GITHUB_PATH\"
"
    ))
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

fn embed(path: &Path, created: &mut CreatedFiles) -> Result<(), Refused> {
    if path.exists() {
        created.keep(path);
        return Ok(());
    }
    if !cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        let (system, machine) = (std::env::consts::OS, std::env::consts::ARCH);
        let message = format!("a runner cannot run this program, which is built for {system} on {machine}");
        return Err(Refused::bad(
            message,
            "type `--binary URL`, with the address of a release for Linux on x86_64",
        ));
    }
    compress(path).map_err(|error| {
        // Do not leave a partly written file behind.
        let _ = fs::remove_file(path);
        unwritable(path, &error)
    })?;
    created.add(path);
    created.note(
        "fencepost.gz is this program. With `--binary URL`, the runner downloads it instead.".to_owned(),
    );
    Ok(())
}

/// Compresses the running program into a file, without its debug symbols if `strip` is installed.
fn compress(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path.parent().unwrap_or(Path::new(".")))?;
    let program = std::env::current_exe()?;
    let stripped = path.with_extension("stripped");
    let strip = Command::new("strip").arg("-o").arg(&stripped).arg(&program).output();
    let is_stripped = strip.is_ok_and(|output| output.status.success());
    let source = if is_stripped { &stripped } else { &program };
    let mut packed = GzEncoder::new(File::create_new(path)?, Compression::default());
    let copied = File::open(source).and_then(|mut source| io::copy(&mut source, &mut packed));
    let _ = fs::remove_file(&stripped);
    copied?;
    packed.finish()?.sync_all()
}
