//! Source code without its comments and its layout, so that reformatting a file changes nothing in it.

use regex::Regex;
use std::ops::Range;
use std::path::Path;

const STRINGS: &str = r#"(?s:""".*?"""|'''.*?'''|`[^`]*`)|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'"#;
const SLASHES: &str = r"//[^\n]*|(?s:/\*.*?\*/)";
const HASH: &str = r"#[^\n]*";

/// The comments of the languages that do not have only [`SLASHES`], by the extensions of their files.
const COMMENTS: [(&str, &[&str]); 6] = [
    ("py rb rake sh bash zsh ex exs pl pm r cr jl nim ps1 coffee ini cfg", &[HASH]),
    // In PHP, `#[` begins an attribute.
    ("php tf hcl conf", &[SLASHES, r"#(?:[^\[\n][^\n]*)?"]),
    ("sql lua hs elm", &[r"(?s:--\[\[.*?\]\])|--[^\n]*|(?s:/\*.*?\*/)"]),
    ("erl hrl", &[r"%[^\n]*"]),
    ("clj cljs edn lisp scm", &[r";[^\n]*"]),
    ("xml config", &[r"(?s:<!--.*?-->)"]),
];

/// White space remains only between two words, and as one line break after each statement.
#[derive(Default)]
pub(super) struct Code {
    pub text: String,
    /// The position in `text` of each token, with its line in the file.
    lines: Vec<(usize, usize)>,
    strings: Vec<Range<usize>>,
}

impl Code {
    pub fn of(path: &Path, source: &str) -> Code {
        let extension = path.extension().unwrap_or_default().to_string_lossy().to_lowercase();
        let known = COMMENTS.iter().find(|(extensions, _)| extensions.split(' ').any(|it| it == extension));
        let comments = known.map_or(SLASHES.to_owned(), |(_, comments)| comments.join("|"));
        let tokens = format!(r"(?<string>{STRINGS})|(?<gap>\s+|\\\r?\n|{comments})|\w+|.");
        let tokens = Regex::new(&tokens).expect("the pattern is valid");
        // In Python, a colon at the end of a line begins a block.
        let continuing = if extension == "py" { "=+-*/,." } else { "=+-*/,.:" };

        let (mut code, mut line) = (Code::default(), 1);
        let (mut brackets, mut gap, mut last) = (Vec::new(), None, "");
        for parts in tokens.captures_iter(source) {
            let token = &parts[0];
            if parts.name("gap").is_some() {
                let breaks_line = token.contains('\n') && !token.starts_with('\\');
                gap = Some(breaks_line || gap == Some(true));
            } else {
                let is_in_list = matches!(brackets.last(), Some(&"(" | &"["));
                let goes_on = is_in_list
                    || code.text.ends_with(|last| continuing.contains(last))
                    || token.starts_with(['.', '*', '+', '/', '=', '?', '|', '&']);
                match gap.take() {
                    Some(true) if !goes_on => code.text.push('\n'),
                    Some(_) if would_merge(&code.text, token) => {
                        code.text.push(' ');
                    }
                    _ => {}
                }
                let whole = parts.get(0).expect("a match has group 0").as_str();
                match whole {
                    // In Go, these brackets hold one declaration on each line.
                    "(" if extension == "go" && ["const", "var"].contains(&last) => brackets.push("{"),
                    "(" | "[" | "{" => brackets.push(whole),
                    ")" | "]" | "}" => {
                        brackets.pop();
                        code.drop_trailing_comma();
                    }
                    _ => {}
                }
                code.push(token, line, parts.name("string").is_some());
                last = whole;
            }
            line += token.matches('\n').count();
        }
        code
    }

    fn drop_trailing_comma(&mut self) {
        if self.text.ends_with(',') {
            self.text.pop();
            self.lines.pop();
        }
    }

    fn push(&mut self, token: &str, line: usize, is_string: bool) {
        let start = self.text.len();
        self.text.push_str(token);
        self.lines.push((start, line));
        self.strings.extend(is_string.then_some(start..self.text.len()));
    }

    /// The line of the file that has this position of `text`.
    pub fn line_at(&self, position: usize) -> usize {
        let following = self.lines.partition_point(|(start, _)| *start <= position);
        let (start, line) = self.lines[following.saturating_sub(1)];
        line + self.text[start.min(position)..position].matches('\n').count()
    }

    /// The string literal around this position, with its quotes; `None` outside of strings.
    pub fn string_at(&self, position: usize) -> Option<&Range<usize>> {
        let following = self.strings.partition_point(|string| string.end <= position);
        self.strings.get(following).filter(|string| string.contains(&position))
    }

    /// The text from `start` up to the first of the `ends` or closing bracket, outside of strings and inner brackets.
    pub fn expression_at(&self, start: usize, ends: &str) -> &str {
        let (rest, mut depth) = (&self.text[start..], 0);
        let is_end = |(offset, it): &(usize, char)| {
            if self.string_at(start + offset).is_some() {
                return false;
            }
            depth += i32::from("([{".contains(*it)) - i32::from(")]}".contains(*it));
            depth < 0 || depth == 0 && ends.contains(*it)
        };
        rest.char_indices().find(is_end).map_or(rest, |(offset, _)| &rest[..offset])
    }
}

/// Whether two tokens would read as one without a space between them.
fn would_merge(before: &str, after: &str) -> bool {
    let is_in_word = |it: char| it.is_alphanumeric() || it == '_';
    before.ends_with(is_in_word) && after.starts_with(is_in_word) || before.ends_with(':') && after == ":"
}
