//! The names in searches, advice and stored runs.

/// See [`fencepost_job::advise`].
pub mod advise {
    pub use fencepost_job::advise::{
        AdviceResult, AdviseOptions, Agreement, BaselineFigures, ExpectedLoss, HazardFrequency,
        HazardOutcome, HazardResult, Headroom, LongWork, MeasuredTolerance, MissingFigure, PlaceSample,
        Proposal, Remedy, SuggestedChange, ToleranceCell, ToleranceDoubt, ToleranceMap, TwoHolders, advise,
        amount, deployment, environment_key, formula, may_idle_out, sweep,
    };
    pub use fencepost_job::guard::{
        HeadroomLoss, HeadroomLossReason, OptionDifference, changes, headroom_losses,
    };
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
    #[doc(hidden)]
    pub use fencepost_explore::margin::numbered;
    pub use fencepost_explore::margin::{
        Axis, ClaimedTolerance, FailingRun, Margin, MarginOptions, MarginProgress, PropertyThreshold, Rate,
        ThresholdPattern, margin, rates,
    };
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
    pub use fencepost_explore::necessary::{
        AssumptionResult, FaultNeed, Matrix, Necessary, Necessity, matrix, necessary,
    };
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

/// See [`fencepost_job::remedies`].
pub mod remedies {
    use fencepost_job::advise::HazardOutcome;
    pub use fencepost_job::remedies::{
        CROWD, REPORTED_PROPERTIES, Remedies, RemedyChange, RemedyResult, StressRuns, WorkCost, remedies,
    };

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
    pub use fencepost_explore::search::{
        Deviation, FoundViolation, NamedPlace, NamedPlaces, PartialStrategy, PlaceScope, RandomStrategy,
        ResumedSearch, SearchEnd, SearchFindings, SearchOptions, SearchProgress, SearchState, SearchTarget,
        StateError, Strategy, SystematicOptions, SystematicStrategy, search,
    };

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
    pub use fencepost_sweep::store::{
        BreakLevel, CaseHead, ChangeKind, Comparison, CountedSweep, Finished, HISTORY_FILE, Head, KEEP,
        KeepReason, LANES_FILE, LATEST, MeasurementScope, MissingRuns, PLAN_FILE, PropertyChange, Pruning,
        REPORTS, RUN_FILE, RUNS_FILE, ReportFolder, RowCounter, RowHead, SCENARIO_FILE, STORE_FORMAT,
        STORY_FILE, ScenarioHead, Store, StoredExample, StoredExpect, StoredFault, StoredJob, StoredMargin,
        StoredProperty, StoredRequest, StoredRow, StoredRun, StoredRuns, StoredSearch, StoredStanding,
        StoredSweep, StoredUnclear, StoredViolation, TextRenderer, find, folder_name, is_safety,
        list_stored_runs, merge, open_parts, point_latest, pruning,
    };
    #[doc(hidden)]
    pub use fencepost_sweep::store::{case_head, is_case, quoted};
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
        pub use fencepost_sweep::store::files::quoted;
        pub use fencepost_sweep::store::files::{
            CaseHead, Finished, Head, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredFault,
            StoredJob, StoredRequest, StoredRun, StoredUnclear, StoredViolation, case_folder,
        };

        renamed! {
            Asked => StoredRequest;
        }
    }

    /// See [`fencepost_sweep::store::files`].
    pub mod files {
        pub use fencepost_sweep::store::files::quoted;
        pub use fencepost_sweep::store::files::{
            CaseHead, Finished, Head, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredFault,
            StoredJob, StoredRequest, StoredRun, StoredUnclear, StoredViolation, case_folder,
        };
    }
}

#[deprecated = "use `detection`"]
pub mod teeth {
    pub use crate::detection::*;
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

/// See [`fencepost_explore::detection`].
pub mod detection {
    pub use fencepost_explore::detection::{
        AttemptLimits, DetectionMethod, DetectionResult, PlantedDefect, false_alarms, planted,
        search_for_defect,
    };
}
