//! Describes a mail as a call and as a statement.

use crate::text::{one_line, without_boundaries};
use crate::{Call, Statement, StatementKind};

/// The envelope and the content of a mail.
#[derive(Debug, Default)]
pub struct Mail {
    pub from: String,
    pub recipients: Vec<String>,
    /// The headers and the body. Each line ends in a line feed.
    pub content: String,
}

impl Mail {
    /// Keeps no header but the subject, because the date and the message id differ in each run.
    pub fn describe(self, host: &str) -> (Statement, Call) {
        let content = without_boundaries(&self.content, &self.content);
        let first_word = content.split_inclusive([':', ' ', '\n']).next().unwrap_or_default();
        let (headers, text) = if first_word.ends_with(':') {
            content.split_once("\n\n").unwrap_or((&content, ""))
        } else {
            ("", &*content)
        };
        let headers = headers.replace("\n ", " ").replace("\n\t", " ");
        let subject = headers
            .lines()
            .filter_map(|line| line.split_once(':'))
            .find(|(name, _)| name.eq_ignore_ascii_case("subject"));
        let subject = subject.map_or("", |(_, subject)| subject.trim());
        let target = self.recipients.join(", ");
        let line = one_line(&format!("MAIL to {target}: {subject}"));
        let statement = Statement::plain(format!("MAIL {host}"), line, StatementKind::Write, host);
        let body = serde_json::json!({ "from": self.from, "subject": subject, "text": text.trim() });
        (
            statement,
            Call { method: "MAIL".to_owned(), host: host.to_owned(), target, body, ..Call::default() },
        )
    }
}
