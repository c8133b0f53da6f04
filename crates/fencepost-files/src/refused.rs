//! Errors that users can fix, such as unknown names and invalid files.

use crate::Exit;
use fencepost_scenario::{Diagnostics, nearest};
use std::fmt;
use std::path::Path;

/// An error in the user's input, such as an unknown name or an invalid file.
#[derive(Clone, Debug)]
pub enum Refused {
    /// An error without a position in a file.
    Bad {
        /// The error text: a sentence fragment that begins in lower case.
        message: String,
        help: String,
    },
    Diagnostics(Vec<Diagnostics>),
    /// Globs and filters that match nothing.
    Nothing {
        /// The globs and filters that the user gave, worded to fit into the error message.
        asked: String,
    },
}

impl Refused {
    /// An error about an unknown name. Suggests the nearest of the `candidates`, or else gives the help
    /// `otherwise`.
    pub fn no_such<'a>(
        noun: &'static str,
        word: &str,
        candidates: impl IntoIterator<Item = &'a str>,
        otherwise: &str,
    ) -> Refused {
        let help = match nearest(word, candidates) {
            Some(near) => format!("did you mean `{near}`?"),
            None => otherwise.to_owned(),
        };
        Refused::bad(format!("no {noun} is called `{word}`"), help)
    }

    /// An error about an unknown name that lists all valid `names`.
    pub fn not_among<'a>(
        [noun, plural]: [&str; 2],
        word: &str,
        names: impl IntoIterator<Item = &'a str>,
    ) -> Refused {
        let names = Vec::from_iter(names).join(", ");
        Refused::bad(format!("no {noun} is called `{word}`"), format!("the {plural} are {names}"))
    }

    /// An error about a file or folder that cannot be read.
    pub fn unreadable(path: impl AsRef<Path>, error: impl fmt::Display, help: &str) -> Refused {
        Refused::bad(format!("`{}` cannot be read: {error}", path.as_ref().display()), help)
    }

    /// An error about a file or folder that cannot be written.
    pub fn unwritable(path: &Path, error: impl fmt::Display, help: &str) -> Refused {
        Refused::bad(format!("`{}` cannot be written: {error}", path.display()), help)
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

impl From<Diagnostics> for Refused {
    fn from(diagnostics: Diagnostics) -> Refused {
        Refused::Diagnostics(vec![diagnostics])
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.render(false).trim_end())
    }
}

impl std::error::Error for Refused {}

pub fn cannot_read(path: &Path, error: &std::io::Error) -> Refused {
    Refused::unreadable(path, error, "look at its permissions")
}
