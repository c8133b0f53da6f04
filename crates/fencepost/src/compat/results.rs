//! The old names in searches, advice, stored runs and reports.

/// See [`fencepost_advise::advise`].
pub mod advise {
    pub use fencepost_advise::advise::*;
    use fencepost_scenario::Advice;

    renamed! {
        Calm => BaselineFigures;
        Change => OptionDifference;
        Shortfall => HeadroomLossReason;
        Undercut => HeadroomLoss;
        Measured => MeasuredTolerance;
        Room => Headroom;
        Cell => ToleranceCell;
        Map => ToleranceMap;
        Loss => ExpectedLoss;
        Tail => HazardFrequency;
        Advised => AdviceResult;
        Row => HazardResult;
    }

    #[deprecated = "use `headroom_losses`"]
    pub fn undercuts(
        advice: &Advice,
        advised: &AdviceResult,
        old: Option<(&Advice, &AdviceResult)>,
    ) -> Vec<HeadroomLoss> {
        headroom_losses(advice, advised, old)
    }
}

/// See [`fencepost_explore::margin`].
pub mod margin {
    pub use fencepost_explore::margin::*;
    use fencepost_explore::search::SearchTarget;
    use fencepost_model::StopFlag;

    renamed! {
        Edge => PropertyThreshold;
        Shape => ThresholdPattern;
        Witness => FailingRun;
        Formula => ClaimedTolerance;
    }

    #[deprecated = "use `margin`"]
    pub fn margin_heard(
        target: &SearchTarget<'_>,
        axis: Axis,
        properties: &[&'static str],
        options: &MarginOptions,
        stop: &StopFlag,
        on_progress: &mut dyn FnMut(&MarginProgress),
    ) -> Result<Margin, String> {
        margin(target, axis, properties, options, stop, on_progress)
    }
}

/// See [`fencepost_explore::necessary`].
pub mod necessary {
    pub use fencepost_explore::necessary::*;
    use fencepost_explore::search::{SearchProgress, SearchTarget};
    use fencepost_model::StopFlag;

    renamed! {
        Cell => AssumptionResult;
        Need => FaultNeed;
        Needed => Necessity;
    }

    #[deprecated = "use `matrix`"]
    pub fn matrix_heard(
        target: &SearchTarget<'_>,
        deviations: usize,
        stop: &StopFlag,
        on_progress: &mut dyn FnMut(&SearchProgress),
    ) -> Result<Matrix, String> {
        matrix(target, deviations, stop, on_progress)
    }
}

/// See [`fencepost_advise::remedies`].
pub mod remedies {
    use fencepost_advise::advise::HazardOutcome;
    pub use fencepost_advise::remedies::*;

    renamed! {
        Change => RemedyChange;
        BadDays => StressRuns;
        Cost => WorkCost;
        Cell => HazardOutcome;
        Tried => RemedyResult;
    }

    #[deprecated = "use `REPORTED_PROPERTIES`"]
    pub const TOLD: [&str; 6] = REPORTED_PROPERTIES;
}

/// See [`fencepost_explore::search`].
pub mod search {
    pub use fencepost_explore::search::*;

    renamed! {
        Field<'a> => SearchTarget;
        Break => FoundViolation;
        Findings => SearchFindings;
        Named<'a> => NamedPlace;
        Random => RandomStrategy;
        Reach => PlaceScope;
        Systematic => SystematicStrategy;
    }
}

/// See [`fencepost_sweep::store`].
pub mod store {
    use fencepost_sweep::Refused;
    pub use fencepost_sweep::store::*;
    use std::path::Path;

    renamed! {
        Change => PropertyChange;
        Step => BreakLevel;
        Counted => RowCounter;
        Missing => MissingRuns;
        Shelved => ReportFolder;
        Asked => StoredRequest;
        Stays => KeepReason;
        Runs => StoredRuns;
        Stored => StoredSweep;
        Whole => CountedSweep;
        Measured => MeasurementScope;
    }

    #[deprecated = "use `list_stored_runs`"]
    pub fn shelved(reports: &Path) -> Result<Vec<ReportFolder>, Refused> {
        list_stored_runs(reports)
    }

    #[doc(hidden)]
    #[deprecated = "use `TextRenderer`"]
    pub use fencepost_sweep::store::TextRenderer as Pen;

    #[deprecated = "use `store::files`"]
    pub mod form {
        pub use fencepost_sweep::store::files::*;

        renamed! {
            Asked => StoredRequest;
        }
    }
}

#[deprecated = "use `detection`"]
pub mod teeth {
    pub use fencepost_explore::detection::*;
    use fencepost_explore::search::{SearchProgress, SearchTarget};
    use fencepost_model::StopFlag;

    renamed! {
        Planted => PlantedDefect;
        Way => DetectionMethod;
        Budget => AttemptLimits;
        Bite => DetectionResult;
    }

    #[deprecated = "use `search_for_defect`"]
    pub fn hunt(
        target: &SearchTarget<'_>,
        method: DetectionMethod,
        start: u64,
        budget: AttemptLimits,
        stop: &StopFlag,
        on_progress: &mut dyn FnMut(&SearchProgress),
    ) -> DetectionResult {
        search_for_defect(target, method, start, budget, stop, on_progress)
    }
}

/// See [`fencepost_report`].
pub mod report {
    pub use fencepost_report::*;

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
        use fencepost_advise::advise::{AdviceResult, HazardResult};
        pub use fencepost_report::advice::*;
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
        pub use fencepost_report::ci::*;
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
        pub use fencepost_report::margin::*;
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
        pub use fencepost_report::necessary::*;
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
        pub use fencepost_report::page::*;

        renamed! {
            Reading => LoadedRun;
            Sheets => DataSheets;
        }
    }

    pub mod remedies {
        use fencepost_advise::advise::AdviceResult;
        use fencepost_advise::remedies::Remedies;
        pub use fencepost_report::remedies::*;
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
        pub use fencepost_report::search::*;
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
        pub use fencepost_report::sentence::*;

        #[deprecated = "format each `Exceeded`"]
        pub fn assumptions(exceeded: &[fencepost_model::Exceeded]) -> String {
            super::formatting::distinct(exceeded.iter().map(ToString::to_string)).join("; ")
        }
    }

    pub mod shrunk {
        use fencepost_explore::Shrunk;
        pub use fencepost_report::shrunk::*;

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
        pub use fencepost_report::detection::*;

        renamed! {
            Teeth => DetectionResults;
            TeethHead => DetectionHead;
            Tooth => DefectResult;
            ToothColumn => StrategyResult;
        }
    }

    pub mod width {
        pub use fencepost_report::width::*;

        #[deprecated = "use `TEXT`"]
        pub const DEFAULT: usize = TEXT;
    }
}
