//! `cargo xtask bench --only size` shows whether a run of `fencepost try` costs what it changes, not what is stored.

use std::io;
use std::path::Path;
use std::process::Command;

use crate::aim::Aim;
use crate::bench_try::observe;
use crate::cost::{MAX_MEGABYTES, excess_memory};
use crate::outcome::TaskOutcome;
use crate::process::release_program;
use crate::tools::Tools;

/// The first size is the one with which the others are compared.
const ROWS: [u32; 3] = [10, 100_000, 1_000_000];
const RATIO: Aim = Aim::AtMost(1.5);
const TOOLS: [&str; 3] = ["postgres", "mariadbd", "redis-server"];

/// Each server, with a script that stores `$ROWS` items, and one that sells three of them.
const SERVERS: [(&str, &str, &str); 3] = [
    (
        "PostgreSQL",
        r#"psql -Xqh db.test -U app shop -c "CREATE TABLE item (id serial PRIMARY KEY, stock int, name text);
            INSERT INTO item (stock, name) SELECT 100, md5(n::text) FROM generate_series(1, $ROWS) n""#,
        r#"printf 'UPDATE item SET stock = stock - 1 WHERE id = %s;' 3 5 7 |
            psql -Xqh db.test -U app shop -v ON_ERROR_STOP=1"#,
    ),
    (
        "MariaDB",
        r#"mariadb --no-defaults -h db.test shop -e "CREATE TABLE item (id serial PRIMARY KEY, stock int, name text);
            INSERT INTO item (stock, name) SELECT 100, md5(seq) FROM seq_1_to_$ROWS""#,
        r#"printf 'UPDATE item SET stock = stock - 1 WHERE id = %s;' 3 5 7 | mariadb --no-defaults -h db.test shop"#,
    ),
    (
        "Redis",
        r#"seq -f 'item:%.0f 100' "$ROWS" | xargs -n 10000 redis-cli -h cache.test mset"#,
        "for item in 3 5 7; do redis-cli -h cache.test decr item:$item; done",
    ),
];

pub fn run(root: &Path) -> TaskOutcome {
    if let Some(problem) = Tools::find_or_install(TOOLS.iter()).problem(&TOOLS) {
        return TaskOutcome::NotRun(problem);
    }
    TaskOutcome::of_misses(release_program(root).and_then(|binary| measure_all(&binary)))
}

/// Prints a line for each server and size, and returns those that take too much memory.
fn measure_all(binary: &Path) -> io::Result<Vec<String>> {
    let mut failures = Vec::new();
    println!("server          rows  ms a run   MB  ratio");
    for (server, before, job) in SERVERS {
        let mut first = None;
        for rows in ROWS {
            let (millis, megabytes) = measure(binary, before, job, rows)?;
            let ratio = millis / *first.get_or_insert(millis);
            println!(
                "{server:<10} {rows:>9} {millis:>9.0} {megabytes:>4} {ratio:>6.2} {}",
                RATIO.beside(ratio)
            );
            failures.extend(excess_memory(&format!("{server} with {rows} rows"), megabytes, MAX_MEGABYTES));
        }
    }
    Ok(failures)
}

/// The milliseconds of a run, and the peak memory of fencepost itself in MB.
fn measure(binary: &Path, before: &str, job: &str, rows: u32) -> io::Result<(f64, u64)> {
    let (folder, mut command) = (tempfile::tempdir()?, Command::new(binary));
    command.current_dir(&folder).env("ROWS", rows.to_string());
    command
        .args("try --verbose --jobs 1 --faults none --before".split(' '))
        .args([before, "--", "sh", "-c", job]);
    let search = observe(|| Ok((command, ())))?;
    if search.code != Some(0) {
        return Err(search.error("an unexpected exit code"));
    }
    let peak = search.peak_kibibytes.ok_or_else(|| io::Error::other("/proc shows no peak memory"))?;
    Ok((1000.0 / search.speed()?.per_second(), (peak * 1024).div_ceil(1_000_000)))
}
