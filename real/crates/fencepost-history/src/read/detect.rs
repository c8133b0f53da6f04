//! Opens a file, and finds its format by the first line that shows it.

use super::lines::LineFeeds;
use super::options::ReadOptions;
use super::{File, Format, LINE_BITS, ReadError, log, own, unreadable};
use std::cell::Cell;
use std::io::{BufReader, Cursor, Read};
use std::rc::Rc;

/// The numbers of bytes that are looked at, until they show the format.
const PEEK_BYTES: [usize; 3] = [4 << 10, 256 << 10, 8 << 20];

/// Returns the file with this index, and its format; `None` if nothing shows it.
pub(super) fn open<'a>(
    source: Box<dyn Read + 'a>,
    index: usize,
    options: &ReadOptions,
    lines: &Rc<Cell<u64>>,
) -> Result<(File<'a>, Option<Format>), ReadError> {
    let first_line = ((index as u64) << LINE_BITS) + 1;
    let (mut source, mut head, mut format) =
        (LineFeeds::new(source, Rc::clone(lines)), Vec::new(), options.format);
    for length in PEEK_BYTES {
        let peeked = source.by_ref().take((length - head.len()) as u64).read_to_end(&mut head);
        peeked.map_err(|error| unreadable(first_line, &error))?;
        format = format.or_else(|| detect(&String::from_utf8_lossy(&head), options));
        if format.is_some() || head.len() < length || head.contains(&0) {
            break;
        }
    }
    let is_empty = head.trim_ascii().is_empty() && head.len() < PEEK_BYTES[2];
    let opens_document = |line: &str| {
        let rest = line.trim().strip_prefix('[').map(str::trim_start);
        line.trim() == "{" || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('{'))
    };
    let text = String::from_utf8_lossy(&head);
    let is_event = |line: &str| own::recognises(line, options) || own::mentions_lock(line);
    let first = text.lines().find(|line| opens_document(line) || is_event(line));
    let is_document = first.is_some_and(opens_document);
    let source =
        BufReader::with_capacity(1 << 16, Box::new(Cursor::new(head).chain(source)) as Box<dyn Read>);
    Ok((File { source, first_line, is_document, is_empty }, format))
}

fn detect(head: &str, options: &ReadOptions) -> Option<Format> {
    let mut rest = head.trim_start();
    while let Some(comment) = rest.strip_prefix(';').filter(|_| head.contains("{:")) {
        rest = comment.trim_start_matches(|letter| letter != '\n').trim_start();
    }
    // The first record may be spread over several lines, inside a list and after a tag.
    if let Some((before, record)) = rest.split_once('{')
        && before.split(['[', '(', ',', ' ', '\t', '\n']).all(|word| word.is_empty() || word.starts_with('#'))
    {
        let record = record.split('}').next().unwrap_or_default();
        let has = |name: &str| record.contains(name);
        if record.trim_start().starts_with(':') {
            return Some(Format::Edn);
        } else if has("\"process\"")
            && (has("\"f\"") || has("\"value\"") || has("\"invoke\""))
            && !has("\"op\"")
            && !has("\"msg\"")
        {
            return Some(Format::Json);
        }
    }
    head.lines().filter(|line| !options.skips(line)).find_map(|line| {
        if log::is_operation(line) {
            Some(Format::Log)
        } else if own::recognises(line, options) {
            Some(Format::Lines)
        } else {
            log::mentions_record(line)
                .then(|| if line.contains("\"process\"") { Format::Json } else { Format::Edn })
        }
    })
}
