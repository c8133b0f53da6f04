//! Lists the built-in scenarios, so that they are embedded in the binary.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Scenario folders that are not embedded in the binary: example programs and locally saved regressions.
const LEFT_OUT: [&str; 2] = ["programs", "regressions"];

fn main() -> io::Result<()> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR").expect("cargo runs this")).join("../scenarios");
    let mut list = "&[\n".to_owned();
    for folder in sorted(&root)? {
        let name = folder.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if !folder.is_dir() || LEFT_OUT.contains(&name.as_str()) {
            continue;
        }
        println!("cargo::rerun-if-changed={}", folder.display());
        for file in sorted(&folder)?.iter().filter(|file| file.extension().is_some_and(|it| it == "toml")) {
            let path = format!("{name}/{}", file.file_name().unwrap_or_default().to_string_lossy());
            writeln!(list, "({path:?}, include_str!({:?})),", file.display().to_string()).expect("a string");
        }
    }
    let out = PathBuf::from(env::var("OUT_DIR").expect("cargo runs this"));
    fs::write(out.join("scenarios.rs"), list + "]\n")
}

fn sorted(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}
