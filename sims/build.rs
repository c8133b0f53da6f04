//! Lists the suites of scenarios and the folders of locks, so that nobody has to keep such lists by hand.

use std::path::Path;
use std::{env, fs, io};

/// Scenario folders that are not embedded in the binary: locally saved regressions, the suite that users copy, and what
/// an older checkout installed for its example programs.
const LEFT_OUT: [&str; 5] = ["programs", "regressions", "services", "stores", "team"];

fn main() -> io::Result<()> {
    // Only the simulator needs the lists. A vendored copy of this package has no `../scenarios`.
    if !cfg!(feature = "simulator") {
        println!("cargo::rerun-if-changed=build.rs");
        return Ok(());
    }
    let mut suites = Vec::new();
    for entry in fs::read_dir("../scenarios")? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().is_dir() && !LEFT_OUT.contains(&name.as_str()) {
            // Rebuild when a scenario file is added to this suite, which `include_dir!` alone would not
            // notice.
            println!("cargo::rerun-if-changed=../scenarios/{name}");
            suites.push(name);
        }
    }
    println!("cargo::rerun-if-changed=../scenarios/team");
    suites.sort();
    write_list("suites.rs", &suites, r#"("{}", include_dir!("$CARGO_MANIFEST_DIR/../scenarios/{}"))"#)?;

    // Find the lock modules by parsing `locks/mod.rs`. A macro could declare and list them, but rustfmt would then
    // not find their files.
    println!("cargo::rerun-if-changed=locks/mod.rs");
    let modules = fs::read_to_string("locks/mod.rs")?;
    let module = |line: &str| Some(line.strip_prefix("pub mod ")?.split_once(';')?.0.to_owned());
    let locks: Vec<String> = modules.lines().filter_map(module).collect();
    write_list("systems.rs", &locks, "{}::SYSTEMS")?;
    let explanation = r#"include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/locks/{}/explain.txt"))"#;
    write_list("explanations.rs", &locks, explanation)
}

/// Generates a Rust file with a slice expression. Each element is the template `item`, with `{}` replaced by
/// one of the names.
fn write_list(file: &str, names: &[String], item: &str) -> io::Result<()> {
    let items: Vec<String> = names.iter().map(|name| item.replace("{}", name)).collect();
    let out = env::var("OUT_DIR").expect("cargo sets OUT_DIR for build scripts");
    fs::write(Path::new(&out).join(file), format!("&[{}]", items.join(",\n")))
}
