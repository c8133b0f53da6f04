//! Reads and judges a history, with options that its first two bytes select.

use fencepost_history::read::{Format, ReadOptions, Reader, place};
use fencepost_history::{HistoryRules, LeaseTerm, judge_all};
use fencepost_model::Span;
use std::io::Read;

const MODELS: [&str; 8] =
    ["fenced", "mutex", "owned-mutex", "reentrant-fenced:2", "semaphore:2", "rw", "cas-register", "set-full"];

/// A form feed separates files.
pub fn judge(input: &[u8], format: Option<Format>) {
    let [first, second, text @ ..] = input else { return };
    let has = |bit: u8| second & 1 << bit != 0;
    let mut options = ReadOptions::default();
    (options.format, options.sort) = (format, has(0));
    options.time_zone = has(1).then(|| "+01:00".parse().unwrap());
    options.fields.extend(has(2).then(|| "who=host+thread".parse().unwrap()));
    let rules = HistoryRules {
        lease: [LeaseTerm::Unknown, LeaseTerm::Never, LeaseTerm::Of(Span(2))][usize::from(first >> 3) % 3],
        clock_error: has(3).then_some(Span(1)),
        order_shows_beliefs: has(4),
        search: has(5),
        max_search_steps: 1_000,
        ..HistoryRules::of(MODELS[usize::from(first & 7)].parse().unwrap())
    };
    let files: Vec<&[u8]> = text.split(|byte| *byte == 0x0c).take(4).collect();
    let sources = files.iter().map(|file| Box::new(*file) as Box<dyn Read>).collect();
    let judged = Reader::open_all(sources, &options).and_then(|mut reader| {
        reader.guess_model()?;
        judge_all(&mut reader, rules)
    });
    if let Err(error) = judged {
        let (file, line) = place(error.line);
        let lines = files[file].split(|byte| matches!(byte, b'\n' | b'\r')).count() as u64;
        assert!((1..=lines).contains(&line), "{error:?} names no line");
        assert!(!error.message.contains(char::is_control), "{error:?} is not safe to print");
    }
}
