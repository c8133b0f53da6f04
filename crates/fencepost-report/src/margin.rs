//! Formats margin searches and failure rates, for the terminal and as JSON.

use crate::sentence;
use crate::width::{TEXT, wrapped};
use fencepost_explore::margin::{
    Axis, ClaimedTolerance, Margin, MarginProgress, PropertyThreshold, Rate, ThresholdPattern,
};
use fencepost_sweep::exact_interval;
use serde_json::{Value, json};
use std::fmt::Write;

/// Formats the result of `fencepost margin`. For each property it shows the largest safe value, the smallest
/// failing value, and the limit that the lock claims.
pub fn to_text(name: &str, margin: &Margin) -> String {
    let (axis, options) = (margin.axis, &margin.options);
    let mut text = wrapped("", "  ", &format!("{name} · {axis}: {}", axis.meaning()), TEXT);
    let _ = writeln!(
        text,
        "  {} to {} in {} steps, then to within {}; {} places, {} runs{}",
        axis.format_value(options.from),
        axis.format_value(options.to),
        options.steps,
        axis.format_value(options.resolution),
        margin.placements,
        margin.runs,
        if margin.stopped { "; stopped early" } else { "" }
    );
    if let Some((against, size)) = options.against {
        let _ = writeln!(text, "  against {against} of {}", against.format_value(size));
    }
    for threshold in &margin.thresholds {
        let _ = writeln!(text, "  {:<17} {}", threshold.property, pattern_text(axis, &threshold.shape));
        let _ = writeln!(text, "  {:<17} claims: {}", "", claim_text(axis, threshold, options.resolution));
        if let Some(failing_run) = &threshold.failing_run {
            let phrase = sentence::violation(threshold.property, &failing_run.violation, &failing_run.roster);
            let (at, blank) = (failing_run.violation.at.in_seconds(), " ".repeat(20));
            text += &wrapped(&blank, &blank, &format!("{at} {phrase}"), TEXT);
        }
    }
    text
}

/// The progress of a margin search in one line, without a line break.
pub fn progress_line(axis: Axis, progress: &MarginProgress) -> String {
    let value = axis.format_value(progress.value);
    let MarginProgress { measured, of_grid, runs, .. } = progress;
    match measured.saturating_sub(*of_grid) {
        0 => format!("{value} · {measured} of {of_grid} values · {runs} runs"),
        between => format!("{value} · {between} between the values of the grid · {runs} runs"),
    }
}

fn pattern_text(axis: Axis, shape: &ThresholdPattern) -> String {
    match shape {
        ThresholdPattern::Untried => "not tried: this lock has no such thing".to_owned(),
        ThresholdPattern::Unclear => {
            "unclear: the threshold still moved, no other client waited, a run had no verdict, or it was stopped"
                .to_owned()
        }
        ThresholdPattern::Safe => "safe at every value that was tried".to_owned(),
        ThresholdPattern::Broken => "breaks, and no value is known to be safe".to_owned(),
        ThresholdPattern::Below { safe, breaks } => {
            format!("safe up to {}, breaks from {} on", axis.format_value(*safe), axis.format_value(*breaks))
        }
        ThresholdPattern::Above { breaks, safe } => {
            format!("breaks up to {}, safe from {} on", axis.format_value(*breaks), axis.format_value(*safe))
        }
        ThresholdPattern::NotMonotone(changes) => {
            let changes: Vec<String> = changes
                .iter()
                .map(|(low, high)| format!("{} and {}", axis.format_value(*low), axis.format_value(*high)))
                .collect();
            format!("the result changes more than once: between {}", changes.join(", then between "))
        }
    }
}

/// Compares the limit that the lock claims with the measured one.
fn claim_text(axis: Axis, threshold: &PropertyThreshold, resolution: u64) -> String {
    if matches!(threshold.shape, ThresholdPattern::Untried | ThresholdPattern::Unclear) {
        return "not compared".to_owned();
    }
    let limit = match threshold.formula {
        ClaimedTolerance::NotClaimed => return "the lock guarantees nothing here".to_owned(),
        ClaimedTolerance::Silent => return "they depend on this setting".to_owned(),
        ClaimedTolerance::Any => {
            return match threshold.shape {
                ThresholdPattern::Safe => "any amount: agrees".to_owned(),
                _ => "any amount: TOO MUCH, unless something else caused the violation".to_owned(),
            };
        }
        ClaimedTolerance::UpTo(limit) => limit,
    };
    let phrase = format!("up to {}", axis.format_value(limit));
    match threshold.shape {
        ThresholdPattern::Below { breaks, .. } if breaks <= limit => {
            format!("{phrase}: TOO MUCH, it breaks earlier")
        }
        ThresholdPattern::Below { breaks, .. } if breaks - limit <= resolution => {
            format!("{phrase}: agrees")
        }
        ThresholdPattern::Below { breaks, .. } => {
            format!("{phrase}: it tolerates {} more", axis.format_value(breaks - limit))
        }
        ThresholdPattern::Safe => format!("{phrase}: agrees, and no larger value was tried"),
        _ => phrase,
    }
}

/// Lists how many runs broke each property at each value of the varied fault size or setting.
pub fn rates(name: &str, axis: Axis, rates: &[Rate], properties: &[&'static str]) -> String {
    let mut text = format!("{name} · {axis}, stress runs of the scenario, not a probability\n");
    for rate in rates {
        let value = axis.format_value(rate.value);
        if rate.runs == 0 {
            let _ = writeln!(text, "  {value:>12}  not tried: no run of this scenario has such a fault");
            continue;
        }
        for property in properties {
            let broken = rate.broken.get(property).copied().unwrap_or(0);
            let (runs, interval) = (rate.runs, interval(broken, rate.runs));
            let _ = writeln!(text, "  {value:>12}  {property:<17} {broken} of {runs}: {interval}");
        }
    }
    text
}

fn interval(broken: u64, runs: u64) -> String {
    let interval = exact_interval(broken, runs);
    let percent = |rate: f64| format!("{:.3} %", 100.0 * rate);
    match broken {
        0 => format!("below {} at 95 %", percent(interval.high)),
        _ if broken == runs => format!("above {} at 95 %", percent(interval.low)),
        _ => format!("{} to {} at 95 %", percent(interval.low), percent(interval.high)),
    }
}

pub fn to_json(name: &str, margin: &Margin) -> Value {
    let threshold = |threshold: &PropertyThreshold| {
        let (kind, values) = match &threshold.shape {
            ThresholdPattern::Untried => ("untried", json!(null)),
            ThresholdPattern::Unclear => ("unclear", json!(null)),
            ThresholdPattern::Safe => ("safe", json!(null)),
            ThresholdPattern::Broken => ("broken", json!(null)),
            ThresholdPattern::Below { safe, breaks } => ("below", json!({ "safe": safe, "breaks": breaks })),
            ThresholdPattern::Above { breaks, safe } => ("above", json!({ "safe": safe, "breaks": breaks })),
            ThresholdPattern::NotMonotone(changes) => ("not-monotone", json!(changes)),
        };
        let formula = match threshold.formula {
            ClaimedTolerance::NotClaimed => json!("not-claimed"),
            ClaimedTolerance::Any => json!("any"),
            ClaimedTolerance::Silent => json!("silent"),
            ClaimedTolerance::UpTo(limit) => json!(limit),
        };
        json!({
            "property": threshold.property,
            "shape": kind,
            "values": values,
            "claims": formula,
            "violation": threshold.failing_run.as_ref().map(|failing_run| &failing_run.violation),
            "faults": threshold.failing_run.as_ref().map(|failing_run| &failing_run.plan.faults),
        })
    };
    json!({
        "event": "margin",
        "format": crate::json::RESULT_FORMAT,
        "case": name,
        "axis": margin.axis.word(),
        "from": margin.options.from,
        "to": margin.options.to,
        "resolution": margin.options.resolution,
        "placements": margin.placements,
        "runs": margin.runs,
        "stopped": margin.stopped,
        "grid": margin.grid,
        "edges": margin.thresholds.iter().map(threshold).collect::<Vec<_>>(),
    })
}
