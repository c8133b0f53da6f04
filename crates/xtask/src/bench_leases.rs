//! `cargo xtask bench --only leases` measures `compare` with long leases, beside the program in `FENCEPOST_BASELINE`, and
//! with each shipped lock alone.

use std::path::Path;
use std::{env, fs, io};

use crate::bench_grid::release_program;
use crate::cost::{MAX_MEGABYTES, MeasuredCommand};

/// The most processor time for the answer about one lock.
const MAX_SECONDS: f64 = 20.0;

/// The options of `compare`, each with the share of the baseline's processor time that it may take.
const JOBS: [(&str, f64); 2] = [("--lease 30s --work 20s", 1.75), ("--lease 10m", 0.25)];

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let no_baseline = || io::Error::other("set FENCEPOST_BASELINE to a release build of f9526dda");
    let baseline = fs::canonicalize(env::var_os("FENCEPOST_BASELINE").ok_or_else(no_baseline)?)?;
    let program = release_program(root)?;
    let mut misses = Vec::new();
    for (options, share) in JOBS {
        let cost = compare("this build", &program, options)?;
        let limit = share * compare("baseline", &baseline, options)?.processor_seconds;
        if cost.processor_seconds > limit || cost.megabytes > MAX_MEGABYTES {
            misses.push(format!(
                "`compare {options}` may take {limit:.0} s of processor time and {MAX_MEGABYTES} MB"
            ));
        }
    }
    let mut names = crate::shipped::locks(&program)?;
    names.push("shedlock --lease 30m".to_owned());
    for name in names {
        let cost = compare("this build", &program, &name)?;
        if cost.processor_seconds > MAX_SECONDS || cost.megabytes > MAX_MEGABYTES {
            misses.push(format!("`compare {name}` may take {MAX_SECONDS} s and {MAX_MEGABYTES} MB"));
        }
    }
    Ok(misses)
}

fn compare(build: &str, program: &Path, arguments: &str) -> io::Result<MeasuredCommand> {
    let result = MeasuredCommand::run(program, &format!("compare {arguments}"))?;
    // Exit code 1 or 2 is an answer too, for example about the lock `none`.
    if result.code > 2 {
        return Err(io::Error::other(format!("`compare {arguments}` ended with {}", result.code)));
    }
    println!("{arguments:<24}{build:<11}{}", result.figures());
    Ok(result)
}
