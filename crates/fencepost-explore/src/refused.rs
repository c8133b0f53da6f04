//! Errors that users can fix, such as unknown names and invalid files.

use crate::Exit;
use fencepost_scenario::{Diagnostics, nearest};
use std::fmt;

/// Why a selection or a replay is impossible. Users can fix all of these.
#[derive(Clone, Debug)]
pub enum Refused {
    NoSuch {
        /// The kind of thing that was expected: `scenario`, `variant`, `lock`.
        noun: &'static str,
        word: String,
        help: String,
    },
    /// Any other error.
    Bad {
        /// The error text: a sentence fragment that begins in lower case.
        message: String,
        help: String,
    },
    Diagnostics(Vec<Diagnostics>),
    /// Globs and filters that match nothing.
    Nothing {
        /// The user's request, as part of a sentence.
        asked: String,
    },
}

impl Refused {
    pub(crate) fn no_such<'a>(
        noun: &'static str,
        word: &str,
        candidates: impl IntoIterator<Item = &'a str> + Clone,
        otherwise: &str,
    ) -> Refused {
        let help = match nearest(word, candidates) {
            Some(near) => format!("did you mean `{near}`?"),
            None => otherwise.to_owned(),
        };
        Refused::NoSuch { noun, word: word.to_owned(), help }
    }

    /// An error with a hint on how to fix it.
    pub fn bad(message: impl Into<String>, help: impl Into<String>) -> Refused {
        Refused::Bad { message: message.into(), help: help.into() }
    }

    pub fn exit(&self) -> Exit {
        match self {
            Refused::Nothing { .. } => Exit::NothingSelected,
            _ => Exit::Usage,
        }
    }

    /// Formats the error for the terminal, with a line break at the end.
    pub fn render(&self, colour: bool) -> String {
        match self {
            Refused::NoSuch { noun, word, help } => {
                format!("error: no {noun} is called `{word}`\n  help: {help}\n")
            }
            Refused::Bad { message, help } => format!("error: {message}\n  help: {help}\n"),
            Refused::Nothing { asked } => {
                format!("error: {asked} selects nothing\n  help: `fencepost list` shows what there is\n")
            }
            Refused::Diagnostics(files) => {
                let texts: Vec<String> = files.iter().map(|diagnostics| diagnostics.render(colour)).collect();
                texts.join("\n")
            }
        }
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.render(false).trim_end())
    }
}

impl std::error::Error for Refused {}
