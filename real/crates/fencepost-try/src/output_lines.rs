//! Matches a program's output against the user's patterns for entering the critical section, leaving it, and
//! finishing work.

use regex::Regex;

/// Patterns for lines that a program prints.
#[derive(Clone, Debug, Default)]
pub struct LinePatterns {
    inside: Option<Regex>,
    outside: Option<Regex>,
    effect: Option<Regex>,
}

/// The meaning of a printed line for the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LineMeaning {
    Nothing,
    /// The program has entered the critical section.
    Inside,
    /// The program has left the critical section.
    Outside,
    /// The program has done the work that the lock protects.
    Effect {
        /// The name of the job; `None` if the pattern has no group for it.
        job: Option<String>,
    },
}

impl LinePatterns {
    /// Compiles the patterns. The error contains the name of the wrong one and the reason.
    ///
    /// `inside` matches lines that mean "I am in the critical section", and `outside` "I have left it".
    /// `effect` matches lines that mean "the protected work is done"; its
    /// first group, if it has one, is the name of the job.
    pub fn new(
        inside: Option<&str>,
        outside: Option<&str>,
        effect: Option<&str>,
    ) -> Result<LinePatterns, (&'static str, String)> {
        let compiled = |name, pattern: Option<&str>| {
            let wrong =
                |error: regex::Error| (name, error.to_string().lines().last().unwrap_or_default().to_owned());
            pattern.map(Regex::new).transpose().map_err(wrong)
        };
        Ok(LinePatterns {
            inside: compiled("inside", inside)?,
            outside: compiled("outside", outside)?,
            effect: compiled("effect", effect)?,
        })
    }

    pub fn has_inside(&self) -> bool {
        self.inside.is_some()
    }

    pub fn has_outside(&self) -> bool {
        self.outside.is_some()
    }

    pub fn has_effect(&self) -> bool {
        self.effect.is_some()
    }

    pub fn meaning(&self, line: &str) -> LineMeaning {
        if let Some(groups) = self.effect.as_ref().and_then(|effect| effect.captures(line)) {
            return LineMeaning::Effect { job: groups.get(1).map(|job| job.as_str().to_owned()) };
        }
        match &self.inside {
            Some(inside) if inside.is_match(line) => LineMeaning::Inside,
            _ if self.outside.as_ref().is_some_and(|outside| outside.is_match(line)) => LineMeaning::Outside,
            _ => LineMeaning::Nothing,
        }
    }
}

/// Whether a line is suitable as a program's final message. Indented stack trace lines are not, nor is the
/// version that Node prints after them.
pub fn is_message(line: &str) -> bool {
    line.contains(char::is_alphanumeric)
        && !line.starts_with(char::is_whitespace)
        && !line.starts_with("Node.js v")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_names_its_job() {
        let lines = LinePatterns::new(Some("^working"), None, Some(r"charged order (\d+)"))
            .expect("the patterns are valid");
        let job = Some("17".to_owned());
        assert_eq!(lines.meaning("worker 1 charged order 17"), LineMeaning::Effect { job });
        assert_eq!(lines.meaning("working on order 17"), LineMeaning::Inside);
        assert_eq!(lines.meaning("waiting for the lock"), LineMeaning::Nothing);
        let (name, why) = LinePatterns::new(None, None, Some("charged (")).expect_err("a bracket is missing");
        assert_eq!((name, why.contains("unclosed group")), ("effect", true), "{why}");
    }
}
