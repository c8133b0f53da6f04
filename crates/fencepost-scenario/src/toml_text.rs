//! Parses TOML, and rejects text that is too large, empty or nested too deeply.

use crate::{Diagnostics, words};
use fencepost_model::format_number;
use toml::Spanned;
use toml::de::DeTable;

/// The size limit of scenario and job files, in bytes.
pub const MAX_FILE_BYTES: usize = 1 << 20;
/// The number of syntax errors that are reported. Later ones are mostly consequences of the first.
const MAX_SYNTAX_ERRORS: usize = 5;

/// The kind of file that was expected, for error messages.
pub struct FileKind {
    /// A noun with its article, such as `a scenario`.
    pub noun: &'static str,
    /// The help for an empty file: a hint on the least that a valid file must contain.
    pub begin: &'static str,
    /// The page that documents the format.
    pub page: &'static str,
    /// The newest value of the key `format`.
    pub format: u32,
}

pub(crate) const SCENARIO: FileKind = FileKind {
    noun: "a scenario",
    begin: "a title and one lock are enough; `fencepost new NAME` writes a scenario to start from",
    page: "a scenario is a TOML file: see docs/scenarios.md",
    format: crate::SCENARIO_FORMAT,
};

/// Parses a TOML document. The parser stops at 80 nested brackets, so deep nesting cannot overflow the stack.
pub fn document<'a>(path: &str, text: &'a str, kind: &FileKind) -> Result<Spanned<DeTable<'a>>, Diagnostics> {
    if text.len() > MAX_FILE_BYTES {
        let message = format!("{} bytes are too much for {}", text.len(), kind.noun);
        let help = format!("{} has at most {MAX_FILE_BYTES} bytes", kind.noun);
        return Err(Diagnostics::of_file(path, "too-large", message, &help));
    }
    if text.trim_start_matches('\u{feff}').trim().is_empty() {
        return Err(Diagnostics::of_file(path, "empty-file", "the file is empty".to_owned(), kind.begin));
    }
    let (document, errors) = DeTable::parse_recoverable(text);
    let format = document.get_ref().get("format").and_then(|value| value.get_ref().as_integer());
    let format = format.and_then(|number| u64::from_str_radix(number.as_str(), number.radix()).ok());
    if let Some(message) = format.and_then(|format| format_number::newer("the file", format, kind.format)) {
        return Err(Diagnostics::of_file(path, "newer-format", message, format_number::UPGRADE_HELP));
    }
    if errors.is_empty() { Ok(document) } else { Err(syntax(path, text, &errors, kind)) }
}

/// Reports only the first syntax error of each line, and only the first few lines with errors.
fn syntax(path: &str, text: &str, errors: &[toml::de::Error], kind: &FileKind) -> Diagnostics {
    let mut diagnostics = Diagnostics::none(path, text);
    let mut spans: Vec<_> = errors.iter().map(|error| (error.span().unwrap_or(0..0), error)).collect();
    spans.sort_by_key(|(span, _)| span.start);
    let mut last_line = 0;
    for (span, error) in spans {
        if diagnostics.len() == MAX_SYNTAX_ERRORS {
            break;
        }
        let line = words::line_at(text, span.start);
        if line != last_line {
            let (code, message) = describe(error.message());
            let help = pasted_character(text, span.start).unwrap_or(kind.page);
            diagnostics.add(code, span, message, "here", help);
        }
        last_line = line;
    }
    diagnostics
}

/// Names a character that word processors and web pages add and that is hard to see, if there is one in the line
/// of a syntax error at `offset`.
pub fn pasted_character(text: &str, offset: usize) -> Option<&'static str> {
    let line = text.split('\n').nth(words::line_at(text, offset) - 1)?;
    line.chars().find_map(|letter| match letter {
        '“' | '”' | '„' | '‘' | '’' => {
            Some("this line has curly quotes: replace them with straight ones")
        }
        '\u{200b}'..='\u{200f}' | '\u{feff}' => {
            Some("this line has an invisible character: type the line again")
        }
        _ if letter.is_whitespace() && !letter.is_ascii() => {
            Some("this line has a no-break space: replace it with a plain one")
        }
        _ => None,
    })
}

fn describe(message: &str) -> (&'static str, String) {
    if message.contains("recurse") || message.contains("recursion") {
        return ("too-deep", "brackets or keys are nested too deeply".to_owned());
    }
    ("syntax", words::truncate(message, 160))
}
