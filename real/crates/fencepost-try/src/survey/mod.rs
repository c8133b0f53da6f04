//! Asks the same questions about every lock library, and answers each by running a small worker program.
//!
//! A worker takes its seconds of work as an argument, and prints the lines that
//! `examples/programs/README.md` describes. So libraries on different servers can be compared.

mod experiment;
mod observed;
mod questions;

pub use experiment::{LibrarySurvey, PreparedSearch, servers_of};

use fencepost_findings::survey::{LibraryDefect, SurveyAnswer, SurveyQuestion, SurveyRun};
use std::collections::BTreeMap;
use std::io;

#[derive(Debug, Default)]
pub struct SurveyFindings {
    pub answers: BTreeMap<SurveyQuestion, SurveyAnswer>,
    pub defects: BTreeMap<LibraryDefect, SurveyRun>,
}

impl LibrarySurvey<'_> {
    /// Answers these questions for one library by running its worker program. Fails if the worker does not
    /// run cleanly without faults, or if a run cannot be controlled.
    pub fn ask(&self, questions: &[SurveyQuestion]) -> io::Result<SurveyFindings> {
        // The other questions need a clean run without faults, and this one asks whether there is one.
        let needs_clean_run = questions.iter().any(|it| *it != SurveyQuestion::NoFault);
        let library = needs_clean_run.then(|| questions::SurveyedLibrary::new(self)).transpose()?;
        let mut findings = SurveyFindings::default();
        for question in questions {
            let mut cell = match &library {
                Some(library) => library.ask(*question)?,
                None => questions::no_fault(self)?,
            };
            for trial in &cell.trials {
                for defect in &trial.defects {
                    let known = findings.defects.get(defect);
                    if known.is_none_or(|known| known.story.len() > trial.reported.story.len()) {
                        findings.defects.insert(*defect, trial.reported.clone());
                    }
                }
            }
            let repeats =
                cell.trials.first().filter(|_| self.repeats).map(experiment::Trial::repeats).transpose()?;
            cell.trials.iter_mut().skip(1).for_each(|trial| trial.reported.story.clear());
            let runs = cell.trials.into_iter().map(|trial| trial.reported).collect();
            findings
                .answers
                .insert(*question, SurveyAnswer { grade: cell.grade, text: cell.text, runs, repeats });
        }
        Ok(findings)
    }
}
