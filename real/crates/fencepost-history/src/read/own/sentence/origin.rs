//! Finds the process and the thread that wrote a line, in the words that its logger put before the message.

use super::vocabulary::is_level;
use super::words::{bare, has_time, is_code, is_instance};

/// Where a line comes from. A holding may end in another thread, but only a named owner ends it in another process.
#[derive(Default)]
pub(in crate::read::own) struct Origin {
    pub process: String,
    /// The thread's name, if the line has one.
    pub thread: String,
    /// A hash of all else that may differ between two threads.
    pub mark: u16,
    has_pid: bool,
}

impl Origin {
    pub fn add_process(&mut self, name: &str) {
        let is_number = name.bytes().all(|byte| byte.is_ascii_digit());
        if self.process.is_empty() && is_number {
            self.process += "pid ";
        } else if !self.process.is_empty() {
            self.process.push('/');
        }
        self.process += name;
        self.has_pid |= is_number;
    }

    pub fn add_thread(&mut self, name: &str) {
        if self.thread.is_empty() {
            self.thread += name;
        }
        self.add_mark(name);
    }

    pub fn add_mark(&mut self, word: &str) {
        self.mark =
            word.bytes().fold(self.mark, |hash, byte| hash.wrapping_mul(251).wrapping_add(byte.into()));
    }

    pub fn add_header(&mut self, header: &str) {
        let mut words = header.split_ascii_whitespace().peekable();
        while let Some(word) = words.next() {
            let is_value = matches!(word.as_bytes()[0], b'+' | b'-') || word.bytes().any(|byte| byte == b'=');
            if is_value || has_time(word) {
                continue;
            }
            let bare = bare(word).trim_start_matches('/');
            let head = &bare[..bare.bytes().position(|it| matches!(it, b'[' | b':')).unwrap_or(bare.len())];
            let number = bare.strip_prefix(['I', 'W', 'E', 'F', 'D']).unwrap_or(bare);
            let is_date = number.starts_with(|it: char| it.is_ascii_digit())
                && words.peek().is_some_and(|it| has_time(it));
            if bare.is_empty() || is_date || is_level(head) || is_code(head) || is_code(bare) {
                continue;
            }
            for part in bare.split(['[', ']', '(', ')', '{', '}', '/', ':', ',', '|']) {
                self.add_word(part);
            }
        }
    }

    fn add_word(&mut self, word: &str) {
        let is_number = word.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
        let is_time = is_number && (word.len() > 8 || word.contains('.'));
        if word.is_empty() || is_time || is_level(word) {
            return;
        }
        let is_thread = || ["hread", "exec", "task", "tokio"].iter().any(|part| word.contains(part));
        match is_instance(word) {
            true if self.has_pid || is_thread() => self.add_thread(word),
            true => self.add_process(word),
            false => self.add_mark(word),
        }
    }
}
