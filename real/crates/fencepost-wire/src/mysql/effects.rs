//! Applies MariaDB's rules for the start and the end of a transaction.

use super::answers::{AUTOCOMMIT, HAS_CURSOR, IN_TRANSACTION, failure};
use crate::sql::{Action, Analysis, Dialect, Outcome, Transaction};
use crate::{Fact, Failure};

const SYNTAX_ERROR: u16 = 1064;

#[derive(Debug)]
pub(super) struct Effects {
    pub transaction: Transaction,
    pub autocommits: bool,
}

impl Effects {
    pub fn new() -> Self {
        Self { transaction: Transaction::new(Dialect::Mysql), autocommits: true }
    }

    /// Adds the facts of a statement that has succeeded, and has left the flags `status`.
    pub fn succeed(&mut self, mut analysis: Analysis, outcome: &Outcome, status: u16, facts: &mut Vec<Fact>) {
        if status & HAS_CURSOR != 0 {
            analysis.action = Action::DeclareCursor;
        }
        self.commit_before(&analysis, facts);
        self.transaction.succeed(&analysis, outcome, facts);
        let is_alone = status & (IN_TRANSACTION | AUTOCOMMIT) == AUTOCOMMIT;
        if is_alone || analysis.ends_transaction() || analysis.defines_permanently() {
            self.transaction.end(analysis.action != Action::Rollback, facts);
        }
    }

    pub fn take_status(&mut self, status: u16) {
        self.autocommits = status & AUTOCOMMIT != 0;
        self.transaction.is_open = status & IN_TRANSACTION != 0 || !self.autocommits;
    }

    /// Adds the facts of an error. Most errors leave the transaction open.
    pub fn fail(&mut self, analysis: Option<&Analysis>, code: u16, message: String, facts: &mut Vec<Fact>) {
        if let Some(analysis) = analysis.filter(|_| code != SYNTAX_ERROR) {
            self.commit_before(analysis, facts);
        }
        let kind = failure(code);
        self.transaction.fail(analysis, (kind, code.to_string(), message), facts);
        if matches!(kind, Some(Failure::Deadlock | Failure::Conflict))
            || !self.transaction.is_open
            || analysis.is_some_and(Analysis::ends_transaction)
        {
            self.end(false, facts);
        }
        self.transaction.is_open |= !self.autocommits;
    }

    pub fn end(&mut self, commits: bool, facts: &mut Vec<Fact>) {
        self.transaction.end(commits, facts);
        self.transaction.is_open = !self.autocommits;
    }

    fn commit_before(&mut self, analysis: &Analysis, facts: &mut Vec<Fact>) {
        let commits = match analysis.action {
            Action::Begin | Action::LockTables => true,
            Action::UnlockTables => analysis.kind.is_some(),
            _ => analysis.defines_permanently(),
        };
        if commits {
            self.transaction.end(true, facts);
        }
    }
}
