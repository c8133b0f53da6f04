//! Feeds the readers millions of randomly corrupted files of one format, and checks that they never
//! panic: `timeout 600 cargo run --release -p fencepost-history --example corrupted -- edn`.

#[path = "../tests/history/corrupt.rs"]
mod corrupt;
#[path = "../tests/history/random.rs"]
mod random;

use fencepost_history::read::Format;

fn main() {
    let mut words = std::env::args().skip(1);
    let format = match words.next().as_deref() {
        Some("lines") => Format::Lines,
        Some("edn") => Format::Edn,
        Some("json") => Format::Json,
        Some("log") => Format::Log,
        other => panic!("lines, edn, json or log, and not {other:?}"),
    };
    let millions: u64 = words.next().and_then(|text| text.parse().ok()).unwrap_or(1_000);
    for million in 0..millions {
        let files = million * 1_000_000..(million + 1) * 1_000_000;
        let refused = files.filter(|number| corrupt::is_corrupted_file_refused(format, *number)).count();
        println!("million {}: no panic, {refused} refused", million + 1);
    }
}
