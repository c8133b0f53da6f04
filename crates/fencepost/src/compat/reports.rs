//! The names in the module that prints results.

/// See [`fencepost_report`].
pub mod report {
    #[cfg(feature = "full")]
    #[doc(hidden)]
    pub use fencepost_report::history;
    #[doc(hidden)]
    pub use fencepost_report::verify;
    pub use fencepost_report::{
        HistoryDiagram, Picture, PictureOptions, PlacedText, ReplayOptions, StoredTextRenderer, SweepReport,
        Verbosity, change_in_words, comparison, failure_pictures, messages, picture, program_log,
        replay_html, replay_story, replay_text,
    };

    renamed! {
        Label => PlacedText;
        PictureDetail => PictureOptions;
        ReplayDetail => ReplayOptions;
        Strip<'a> => HistoryDiagram;
        Detail => Verbosity;
        Table => SweepReport;
    }

    #[doc(hidden)]
    #[deprecated = "use `StoredTextRenderer`"]
    pub use fencepost_report::StoredTextRenderer as Sentences;

    #[deprecated = "use `picture`"]
    pub fn svg(replayed: &crate::Replayed, options: &PictureOptions) -> String {
        picture(replayed, options).svg
    }

    pub mod advice {
        use fencepost_job::advise::{AdviceResult, HazardResult};
        pub use fencepost_report::advice::{
            PageExtras, annotations, derivation, describe, headline, headroom, map, markdown, page, to_json,
            tolerance, verdict,
        };
        use fencepost_scenario::Advice;
        use serde_json::Value;

        renamed! {
            Beside<'a> => PageExtras;
        }

        #[deprecated = "use `headroom`"]
        pub fn room(row: &HazardResult) -> String {
            headroom(row)
        }

        #[deprecated = "use `tolerance`"]
        pub fn stands(row: &HazardResult) -> String {
            tolerance(row)
        }

        #[deprecated = "use `describe`"]
        pub fn told(advice: &Advice, advised: &AdviceResult) -> String {
            describe(advice, advised)
        }

        #[deprecated = "use `to_json`"]
        pub fn value(advice: &Advice, advised: &AdviceResult) -> Value {
            to_json(advice, advised)
        }
    }

    pub mod ci {
        pub use fencepost_report::ci::{
            CiFinding, RunVerdict, annotations, findings, job_summary, junit, missing_runs_annotation,
            regression_annotations, xml,
        };
        use fencepost_sweep::store::{Comparison, StoredRow};

        renamed! {
            Finding => CiFinding;
        }

        #[deprecated = "use `regression_annotations`"]
        pub fn worse(
            comparison: &Comparison,
            rows: &[StoredRow],
            file: &dyn Fn(&str) -> Option<String>,
        ) -> String {
            regression_annotations(comparison, rows, file)
        }
    }

    pub mod margin {
        use fencepost_explore::margin::{Axis, Margin, MarginProgress};
        pub use fencepost_report::margin::{progress_line, rates, to_json, to_text};
        use serde_json::Value;

        #[deprecated = "use `to_text`"]
        pub fn told(name: &str, margin: &Margin) -> String {
            to_text(name, margin)
        }

        #[deprecated = "use `progress_line`"]
        pub fn line(axis: Axis, progress: &MarginProgress) -> String {
            progress_line(axis, progress)
        }

        #[deprecated = "use `to_json`"]
        pub fn value(name: &str, margin: &Margin) -> Value {
            to_json(name, margin)
        }
    }

    pub mod necessary {
        use fencepost_explore::necessary::{Matrix, Necessary};
        pub use fencepost_report::necessary::{matrix, to_json, to_text};
        use serde_json::Value;

        #[deprecated = "use `to_text`"]
        pub fn told(case: &str, necessary: &Necessary) -> String {
            to_text(case, necessary)
        }

        #[deprecated = "use `to_json`"]
        pub fn value(name: &str, matrix: &Matrix) -> Value {
            to_json(name, matrix)
        }
    }

    pub mod page {
        pub use fencepost_report::page::{
            CrowdSeries, DataSheets, LoadedRun, contention_page, decision, page, sections, short_answer,
            story_command, summary,
        };

        renamed! {
            Reading => LoadedRun;
            Sheets => DataSheets;
        }
    }

    pub mod remedies {
        use fencepost_job::advise::AdviceResult;
        use fencepost_job::remedies::Remedies;
        pub use fencepost_report::remedies::{change, describe, markdown, to_json};
        use fencepost_scenario::Advice;
        use serde_json::Value;

        #[deprecated = "use `describe`"]
        pub fn told(advice: &Advice, advised: &AdviceResult, remedies: &Remedies) -> String {
            describe(advice, advised, remedies)
        }

        #[deprecated = "use `to_json`"]
        pub fn value(advice: &Advice, remedies: &Remedies) -> Value {
            to_json(advice, remedies)
        }
    }

    pub mod search {
        use fencepost_explore::search::{SearchEnd, SearchProgress, SearchTarget, Strategy};
        pub use fencepost_report::search::{end_text, progress_line, start_text, to_json};
        use serde_json::Value;

        #[deprecated = "use `start_text`"]
        pub fn begun(target: &SearchTarget<'_>, strategy: &dyn Strategy) -> String {
            start_text(target, strategy)
        }

        #[deprecated = "use `progress_line`"]
        pub fn line(progress: &SearchProgress, runs_per_second: u64) -> String {
            progress_line(progress, runs_per_second)
        }

        #[deprecated = "use `end_text`"]
        pub fn ended(
            target: &SearchTarget<'_>,
            strategy: &dyn Strategy,
            end: SearchEnd,
            progress: &SearchProgress,
        ) -> String {
            end_text(target, strategy, end, progress)
        }

        #[deprecated = "use `to_json`"]
        pub fn value(
            target: &SearchTarget<'_>,
            strategy: &dyn Strategy,
            end: SearchEnd,
            progress: &SearchProgress,
        ) -> Value {
            to_json(target, strategy, end, progress)
        }
    }

    pub mod sentence {
        pub use fencepost_report::sentence::{finding, standing, violation, why};

        #[deprecated = "format each `Exceeded`"]
        pub fn assumptions(exceeded: &[fencepost_model::Exceeded]) -> String {
            super::formatting::distinct(exceeded.iter().map(ToString::to_string)).join("; ")
        }
    }

    pub mod shrunk {
        use fencepost_explore::Shrunk;
        pub use fencepost_report::shrunk::{
            HOW_TO_FIX, example_file, how_to_fix, regression_file, scenario_file, to_text,
        };

        #[deprecated = "use `to_text`"]
        pub fn told(shrunk: &Shrunk) -> String {
            to_text(shrunk)
        }

        #[deprecated = "use `scenario_file`"]
        pub fn file(shrunk: &Shrunk) -> String {
            scenario_file(shrunk)
        }
    }

    #[deprecated = "use `report::detection`"]
    pub mod teeth {
        pub use crate::report::detection::*;

        renamed! {
            Teeth => DetectionResults;
            TeethHead => DetectionHead;
            Tooth => DefectResult;
            ToothColumn => StrategyResult;
        }
    }

    pub mod width {
        pub use fencepost_report::width::{TEXT, of_columns, two_columns, wrapped};

        #[deprecated = "use `TEXT`"]
        pub const DEFAULT: usize = TEXT;
    }

    /// See [`fencepost_report::detection`].
    pub mod detection {
        pub use fencepost_report::detection::{
            DefectResult, DetectionHead, DetectionResults, StrategyResult, summary,
        };
    }

    /// See [`fencepost_report::formatting`].
    pub mod formatting {
        pub use fencepost_report::formatting::{distinct, list};
    }

    /// See [`fencepost_report::grid`].
    pub mod grid {
        pub use fencepost_report::grid::{json_line, markdown, next_command, terminal};
    }

    /// See [`fencepost_report::inert`].
    pub mod inert {
        pub use fencepost_report::inert::{for_programs, for_terminal, trusting_colours};
    }

    /// See [`fencepost_report::job_remarks`].
    pub mod job_remarks {
        pub use fencepost_report::job_remarks::job_remarks;
    }

    /// See [`fencepost_report::json`].
    pub mod json {
        #[doc(hidden)]
        pub use fencepost_report::json::read_up_to;
        pub use fencepost_report::json::{
            Numbered, REPLAY_FORMAT, RESULT_FORMAT, line, read_numbered, replay,
        };
    }

    /// See [`fencepost_report::libraries`].
    pub mod libraries {
        pub use fencepost_report::libraries::{
            KnownIssue, LibraryDefect, LibraryResult, LibraryWorker, OmittedLibrary, SurveyAnswer,
            SurveyGrade, SurveyQuestion, SurveyRun, SurveyedStore, index_page, library_page,
        };
    }

    /// See [`fencepost_report::lock_comparison`].
    pub mod lock_comparison {
        pub use fencepost_report::lock_comparison::to_text;
    }

    /// See [`fencepost_report::monitoring`].
    pub mod monitoring {
        pub use fencepost_report::monitoring::{MonitoredLock, alert_rules, open_metrics};
    }

    /// See [`fencepost_report::program`].
    pub mod program {
        #[cfg(feature = "full")]
        #[doc(hidden)]
        pub use fencepost_report::program::parts;
        pub use fencepost_report::program::{
            StoryStep, TryFinding, TryReport, annotations, finding_text, hint, junit, margin_note, page,
            setup_text, summary, unfinished,
        };
        #[doc(hidden)]
        pub use fencepost_report::program::{
            activity, causes, facts, faults, figures, jobs, obstacles, races, searched, troubles, words,
        };
    }

    /// See [`fencepost_report::stored`].
    pub mod stored {
        #[doc(hidden)]
        pub use fencepost_report::stored::first_finding;
        pub use fencepost_report::stored::{findings_and_totals, in_short, merged, missing_runs};
    }

    /// See [`fencepost_report::unused`].
    pub mod unused {
        pub use fencepost_report::unused::notes;
    }
}
