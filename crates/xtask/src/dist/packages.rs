//! Lays out and packs the archive, the wheel and the npm package. Each function returns the packed file.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use walkdir::WalkDir;

use super::{GLIBC, Machine, OTHERS_LICENCES, Release, SOURCE, VERSION};
use crate::process::output_of;

const LICENCES: [&str; 3] = ["LICENSE-APACHE", "LICENSE-MIT", OTHERS_LICENCES];
/// The time of the files in a wheel: 1 January 1980, the earliest that a zip file can hold.
const WHEEL_TIME: &str = "315532800";

/// The folder in which a package is laid out.
struct Stage(PathBuf);

impl Stage {
    fn new(release: &Release, name: &str) -> Stage {
        Stage(release.folder.join("stage").join(name))
    }

    fn write(&self, name: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
        let path = self.0.join(name);
        fs::create_dir_all(path.with_file_name(""))?;
        fs::write(&path, content)?;
        let mode = if path.ends_with("fencepost") { 0o755 } else { 0o644 };
        fs::set_permissions(path, fs::Permissions::from_mode(mode))
    }

    fn copy(&self, name: impl AsRef<Path>, source: &Path) -> io::Result<()> {
        let content =
            fs::read(source).map_err(|error| io::Error::other(format!("{}: {error}", source.display())))?;
        self.write(name, content)
    }
}

/// The text of a file in `packages`, with the version filled in.
pub fn filled(release: &Release, name: &str) -> io::Result<String> {
    Ok(fs::read_to_string(release.root.join("real/packages").join(name))?.replace("{{version}}", VERSION))
}

pub fn archive(release: &Release, machine: Machine, binary: &Path, copier: &Path) -> io::Result<PathBuf> {
    let name = format!("fencepost-{VERSION}-{}-linux", machine.name);
    let (stage, common) = (Stage::new(release, &name), release.common(""));
    stage.copy("fencepost", binary)?;
    stage.copy("fencepost-copy", copier)?;
    for entry in WalkDir::new(&common) {
        let path = entry?.into_path();
        if path.is_file() {
            stage.copy(path.strip_prefix(&common).map_err(io::Error::other)?, &path)?;
        }
    }
    let packed = release.packed(&format!("{name}.tar.gz"));
    super::archive::write(&stage.0, &name, &packed).map(|()| packed)
}

pub fn wheel(release: &Release, machine: Machine, binary: &Path) -> io::Result<PathBuf> {
    let (name, tag) =
        (format!("fencepost-{VERSION}"), format!("manylinux_{}_{}", GLIBC.replace('.', "_"), machine.name));
    let stage = Stage::new(release, &tag);
    stage.copy(format!("{name}.data/scripts/fencepost"), binary)?;
    stage.copy(format!("{name}.data/data/share/fencepost/{SOURCE}"), &release.common(SOURCE))?;
    for (folder, file) in [
        (String::new(), "fencepost/__init__.py"),
        (String::new(), "fencepost/py.typed"),
        (format!("{name}.dist-info/"), "METADATA"),
        (format!("{name}.dist-info/"), "entry_points.txt"),
    ] {
        stage.write(folder + file, filled(release, &format!("python/{file}"))?)?;
    }
    for licence in LICENCES {
        stage.copy(format!("{name}.dist-info/licenses/{licence}"), &release.common(licence))?;
    }
    let description =
        format!("Wheel-Version: 1.0\nGenerator: xtask\nRoot-Is-Purelib: false\nTag: py3-none-{tag}\n");
    stage.write(format!("{name}.dist-info/WHEEL"), description)?;
    let mut pack = Command::new(release.tool("wheel"));
    pack.arg("pack").arg(&stage.0).arg("--dest-dir").arg(release.packed(""));
    output_of(pack.env("SOURCE_DATE_EPOCH", WHEEL_TIME))?;
    Ok(release.packed(&format!("{name}-py3-none-{tag}.whl")))
}

/// The package holds the program itself, so it has no dependency and no install script.
pub fn npm(release: &Release, machine: Machine, binary: &Path) -> io::Result<PathBuf> {
    let name = format!("fencepost-{VERSION}-linux-{}", machine.node_name);
    let stage = Stage::new(release, &name);
    stage.copy("bin/fencepost", binary)?;
    stage.copy(format!("bin/{SOURCE}"), &release.common(SOURCE))?;
    for file in ["index.js", "index.d.ts"] {
        stage.write(file, filled(release, &format!("npm/{file}"))?)?;
    }
    LICENCES.iter().try_for_each(|licence| stage.copy(licence, &release.common(licence)))?;
    let mut manifest: serde_json::Value = serde_json::from_str(&filled(release, "npm/package.json")?)?;
    manifest["version"] = VERSION.into();
    manifest["cpu"] = [machine.node_name].into();
    stage.write("package.json", format!("{manifest:#}\n"))?;
    let packed = release.packed(&format!("{name}.tgz"));
    super::archive::write(&stage.0, "package", &packed).map(|()| packed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn the_npm_package_has_its_program_and_downloads_nothing() -> io::Result<()> {
        let folder = tempfile::tempdir()?;
        let release = Release { root: crate::root(), folder: folder.path().to_owned() };
        fs::create_dir_all(release.packed(""))?;
        for name in LICENCES.into_iter().chain([SOURCE, "program"]) {
            Stage(release.common("")).write(name, name)?;
        }
        let packed = npm(&release, super::super::MACHINES[1], &release.common("program"))?;
        let mut files = BTreeMap::new();
        for entry in tar::Archive::new(flate2::read::GzDecoder::new(fs::File::open(packed)?)).entries()? {
            let entry = entry?;
            files.insert(
                entry.path()?.display().to_string(),
                (entry.header().mode()?, io::read_to_string(entry)?),
            );
        }
        let manifest: serde_json::Value = serde_json::from_str(&files["package/package.json"].1)?;
        let file = |name: &serde_json::Value| &files[&format!("package/{}", name.as_str().expect("a path"))];
        assert_eq!(file(&manifest["bin"]["fencepost"]), &(0o755, "program".to_owned()));
        assert!(file(&manifest["main"]).1.contains("check") && file(&manifest["types"]).1.contains("check"));
        assert!(manifest["cpu"][0] == "arm64" && manifest["version"] == VERSION, "{manifest}");
        for key in ["scripts", "dependencies", "optionalDependencies", "peerDependencies"] {
            assert!(manifest[key].is_null(), "{key}");
        }
        Ok(())
    }
}
