//! Installs one version of a package into a copy of its folder, under `target/packages`.

use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::case::{Case, Language};
use crate::process;

/// The endings of files that are read at run time. A change in one of them needs no new installation.
const SCRIPTS: [&str; 6] = [".py", ".js", ".mjs", ".cjs", ".sql", ".md"];

/// A copy of a case's folder, with one version of the package.
pub struct Installation<'a> {
    pub case: &'a Case,
    pub version: &'a str,
    pub folder: PathBuf,
}

impl<'a> Installation<'a> {
    /// Copies the programs, and installs the version unless that was done before. Cases with the same
    /// folder, version and command share an installation; a file lock keeps their processes apart.
    pub fn prepare(target: &Path, case: &'a Case, version: &'a str) -> io::Result<Installation<'a>> {
        let mut recipe = DefaultHasher::new();
        (version, case.install(), case.python()).hash(&mut recipe);
        let plain = version.replace(|it: char| !it.is_ascii_alphanumeric() && it != '.', "-");
        let name = format!("{}-{plain}-{:04x}", case.folder_name(), recipe.finish() as u16);
        let installation = Installation { case, version, folder: target.join("packages").join(name) };
        fs::create_dir_all(&installation.folder)?;
        let lock = File::create(installation.folder.join(".lock"))?;
        lock.lock()?;

        installation.copy_files(&mut recipe)?;
        let (stamp, inputs) = (installation.folder.join(".built-from"), recipe.finish().to_string());
        if !fs::read_to_string(&stamp).is_ok_and(|before| before == inputs) {
            // Without the stamp, an installation that fails is repeated the next time.
            let _ = fs::remove_file(&stamp);
            installation.install().map_err(|error| {
                io::Error::other(format!("{} {version} could not be installed: {error}", case.package.name))
            })?;
            fs::write(stamp, inputs)?;
        }
        Ok(installation)
    }

    /// Brings the copy up to date, and adds the files that affect the installation to `inputs`.
    fn copy_files(&self, inputs: &mut DefaultHasher) -> io::Result<()> {
        let (files, list) = (self.case.files()?, self.folder.join(".copied"));
        for old in fs::read_to_string(&list).unwrap_or_default().lines() {
            if !files.iter().any(|file| file == old) {
                let _ = fs::remove_file(self.folder.join(old));
            }
        }
        fs::write(list, files.join("\n"))?;
        let mut manifests = Vec::new();
        for file in &files {
            let content = fs::read(self.case.folder.join(file))?;
            if SCRIPTS.iter().any(|ending| file.ends_with(ending)) {
                self.copy(file, &content)?;
            } else {
                (file, &content).hash(inputs);
                manifests.push((file, content));
            }
        }
        // An installation may edit a manifest, such as `go.mod`. The edit has to survive until the next one.
        let built_from = fs::read_to_string(self.folder.join(".built-from"));
        if !built_from.is_ok_and(|before| before == inputs.finish().to_string()) {
            manifests.iter().try_for_each(|(file, content)| self.copy(file, content))?;
        }
        Ok(())
    }

    /// Copies a file if it differs, so that a program that runs meanwhile is not disturbed.
    fn copy(&self, file: &str, content: &[u8]) -> io::Result<()> {
        let copy = self.folder.join(file);
        if !fs::read(&copy).is_ok_and(|before| before == content) {
            fs::create_dir_all(copy.parent().unwrap_or(&self.folder))?;
            fs::copy(self.case.folder.join(file), copy)?;
        }
        Ok(())
    }

    fn install(&self) -> io::Result<()> {
        println!("{} {}: {}", self.case.package.name, self.version, self.case.install());
        match self.case.package.language {
            Language::Python if !self.folder.join(".venv/bin/pip").exists() => {
                let mut venv = Command::new(format!("python{}", self.case.python().unwrap_or("3")));
                venv.args(["-m", "venv", "--clear", ".venv"]).current_dir(&self.folder);
                venv.envs(self.case.python().map(|version| ("PYENV_VERSION", version)));
                process::output_of(&mut venv)?;
            }
            // Otherwise npm would look for a project in the folders above.
            Language::JavaScript => fs::create_dir_all(self.folder.join("node_modules"))?,
            // `go mod init` refuses the module that an interrupted installation has left.
            Language::Go if !self.case.folder.join("go.mod").exists() => {
                drop(fs::remove_file(self.folder.join("go.mod")))
            }
            _ => {}
        }
        process::output_of(&mut self.shell(self.case.install())).map(drop)
    }

    /// A shell that runs this command in the installation, with `$VERSION` and the variables of the case.
    pub fn shell(&self, command: &str) -> Command {
        let own = [".venv/bin", "node_modules/.bin"].map(|folder| self.folder.join(folder));
        let inherited = std::env::var_os("PATH").unwrap_or_default();
        let path = own.into_iter().filter(|it| it.is_dir()).chain(std::env::split_paths(&inherited));
        let mut shell = Command::new("sh");
        shell.args(["-c", command]).current_dir(&self.folder);
        shell.env("PATH", std::env::join_paths(path).unwrap_or(inherited.clone()));
        shell.env("VERSION", self.version).envs(&self.case.keys.env);
        shell
    }
}
