//! Takes a JSON object apart that is too long to be held at once, such as an export with one list of all events.
//!
//! Each element of the list is returned in a copy of the objects around it, because their fields apply to it.

/// The most bytes before a long list that are repeated for each of its elements.
const ENCLOSING_BYTES: usize = 16 << 10;

/// Follows the brackets and strings of JSON, byte by byte.
#[derive(Default)]
pub(super) struct Nesting {
    depth: usize,
    is_in_text: bool,
    is_escaped: bool,
}

impl Nesting {
    /// Takes the next byte, and returns whether no bracket or string is open after it.
    pub fn ends_with(&mut self, byte: u8) -> bool {
        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'\\' => self.is_escaped = self.is_in_text,
            b'"' => self.is_in_text = !self.is_in_text,
            b'{' | b'[' if !self.is_in_text => self.depth += 1,
            b'}' | b']' if !self.is_in_text => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
        self.depth == 0 && !self.is_in_text
    }
}

/// The long lists that are open, outermost first.
#[derive(Default)]
pub(super) struct LongLists(Vec<OpenList>);

struct OpenList {
    /// The text from the start of the enclosing value to the list's `[`, in one line.
    start: String,
    /// The brackets that close all that `start` opens.
    end: String,
}

impl LongLists {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn repeated(&self) -> usize {
        self.0.iter().map(|list| list.start.len()).sum()
    }

    /// Enters the outermost list that is still open at the end of an incomplete object. Returns the position of
    /// its first element; `None` if there is no such list near the start.
    pub fn enter(&mut self, object: &[u8]) -> Option<usize> {
        object.trim_ascii_start().first().filter(|first| **first == b'{')?;
        let (mut nesting, mut open) = (Nesting::default(), Vec::new());
        for (at, byte) in object.iter().enumerate() {
            nesting.ends_with(*byte);
            open.resize(nesting.depth, at);
        }
        let objects = open.iter().position(|at| object[*at] == b'[')?;
        let start = std::str::from_utf8(&object[..=open[objects]]).ok()?.replace('\n', " ");
        (self.repeated() + start.len() <= ENCLOSING_BYTES).then(|| {
            self.0.push(OpenList { start, end: format!("]{}", "}".repeat(objects)) });
            open[objects] + 1
        })
    }

    /// Leaves the innermost list. Returns the text before its elements, with which the rest is an object again.
    pub fn leave(&mut self) -> Vec<u8> {
        self.0.pop().map(|list| list.start.into_bytes()).unwrap_or_default()
    }

    /// Puts an element into the objects and lists around it.
    pub fn enclose(&self, element: &mut String) {
        for list in self.0.iter().rev() {
            element.insert_str(0, &list.start);
            element.push_str(&list.end);
        }
    }
}
