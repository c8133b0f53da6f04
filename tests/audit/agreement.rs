//! Asks a second question whose answer has to fit the grid's: another search, or a change that cannot help.

use super::answer::{Answer, Flaw, Margin, Safe, TOLERANCE, event, seconds};
use super::setting::{Column, Renewal, Setting, time};
use fencepost_sweep::Harm;
use serde_json::Value;

pub fn check(setting: &Setting, answer: &Answer) -> Vec<(Flaw, String)> {
    let difference = match (setting.question, axis(setting).filter(|_| setting.is_plain())) {
        (0, _) => renamed(setting, answer),
        (1, _) => widened(setting, answer),
        (4.., Some(axis)) => by_margin(setting, answer, axis),
        _ => return Vec::from_iter(by_story(setting, answer).map(|why| (Flaw::WrongStory, why))),
    };
    Vec::from_iter(difference.map(|why| (Flaw::Disagreement, why)))
}

/// The axis that has the fault of this column among its own; `None` if the fault has no size, or needs another.
fn axis(setting: &Setting) -> Option<&'static str> {
    match setting.column {
        Column::Pause | Column::PauseLeader => Some("pause.hold"),
        Column::Partition | Column::Renewal | Column::Split => Some("cut.hold"),
        Column::Crash => Some("down.hold"),
        Column::SkewServer => Some("jump.by"),
        Column::CrashHolder | Column::SkewClients | Column::Lag => None,
    }
}

/// Whether the axis has no other faults than the column, so that it may not be stricter either.
fn is_whole_axis(setting: &Setting) -> bool {
    match setting.column {
        Column::Pause => true,
        Column::Renewal => setting.renewal != Renewal::Never && !setting.is_preset(),
        Column::Crash | Column::SkewServer => setting.family() == "redis",
        _ => false,
    }
}

/// Whether a safe size is too large beside a margin of the grid, which was rounded down to two digits.
fn exceeds(safe: f64, rounded: f64) -> bool {
    let step = 10_f64.powf((rounded.max(0.01) * 1.000_001).log10().floor() - 1.0);
    safe > (rounded + step) * (1.0 + TOLERANCE)
}

/// Whether one answer reassures where the other does not.
fn is_kinder(one: &Answer, other: &Answer) -> bool {
    let is_wider = |margin: &Margin| {
        let same = other.margin(margin.harm).filter(|it| it.count == margin.count);
        same.zip(margin.safe_up_to()).is_some_and(|(same, safe)| exceeds(safe, same.tolerated()))
    };
    one.unclear.is_none()
        && (other.worst.is_some_and(|harm| one.misses(harm).is_some()) || one.margins.iter().any(is_wider))
}

/// Whether either answer is kinder than the other, or only one of them is clear.
pub fn differ(one: &Answer, other: &Answer) -> bool {
    is_kinder(one, other) || is_kinder(other, one) || one.unclear.is_some() != other.unclear.is_some()
}

fn renamed(setting: &Setting, answer: &Answer) -> Option<String> {
    let second = setting.text().replace("[variant.it]", "[variant.first]\nlock = 'optimistic'\n[variant.it]");
    let other = Answer::of("z", &second);
    (is_kinder(&other, answer) || is_kinder(answer, &other))
        .then(|| format!("as the second variant of z.toml, it gets {other:?}"))
}

/// The way in which two seeds of the search disagree; `None` if they do not.
pub fn with_other_seed(setting: &Setting) -> Option<String> {
    let [one, other] = with_two_seeds(setting);
    differ(&one, &other).then(|| format!("{one:?}, but {other:?}"))
}

/// Like [`with_other_seed`], but the outages have to agree within a tenth too. Faults of the servers have no such figure.
pub fn with_other_seed_and_outage(setting: &Setting) -> Option<String> {
    let [one, other] = with_two_seeds(setting);
    let outages = one.outage.zip(other.outage).filter(|_| !setting.column.hits_servers());
    let outages_differ = outages.is_some_and(|(one, other)| one.max(other) > 1.1 * one.min(other));
    (differ(&one, &other) || outages_differ).then(|| format!("{one:?}, but {other:?}"))
}

fn with_two_seeds(setting: &Setting) -> [Answer; 2] {
    [0, 1].map(|search_seed| Answer::of("drawn", &Setting { search_seed, ..setting.clone() }.text()))
}

fn widened(setting: &Setting, answer: &Answer) -> Option<String> {
    let size = (setting.size.0 / 2.0, setting.size.1 * 1.7);
    let other = Answer::of("drawn", &Setting { size, ..setting.clone() }.text());
    is_kinder(&other, answer).then(|| format!("with sizes of {size:?}, it gets {other:?}"))
}

/// The story of the worst harm has that harm, and as many faults of the same size as its margin.
fn by_story(setting: &Setting, answer: &Answer) -> Option<String> {
    let margin = answer.margins.first()?;
    let scenario = Box::leak(setting.text().into_boxed_str());
    let catalogue = fencepost::catalogue().with_scenario("mine/drawn.toml", scenario);
    let (index, case) =
        (fencepost::ScenarioIndex::built_in(&catalogue), format!("drawn/it@{}", margin.harm.word()));
    let story = fencepost::replay(&catalogue, &index, &case, fencepost::sim::Runtime::best()).unwrap();
    let mut broken = story.result.judgement.properties.iter().filter(|it| it.verdict.is_violated());
    let count = story.plan.faults.iter().filter(|it| Some(it.what.word()) == margin.fault.as_deref()).count();
    let is_right = broken.any(|it| Harm::of_property(it.property) == margin.harm) && count == margin.count;
    (!is_right).then(|| format!("its story has {:?}", story.plan.faults))
}

/// The sizes up to which, and from which, one fault does not do this harm according to the grid.
fn safe_sizes(setting: &Setting, answer: &Answer, harm: Harm) -> (f64, f64) {
    match answer.margin(harm).filter(|margin| margin.count <= 1).map(|margin| margin.safe) {
        None => (setting.size.1, setting.size.0),
        Some(None) => (0.0, f64::MAX),
        Some(Some(Safe::UpTo(safe))) => (safe, f64::MAX),
        Some(Some(Safe::From(safe))) => (0.0, safe),
    }
}

/// The same two sizes for a property, according to `margin`.
fn sizes_of_edge(edge: &Value, setting: &Setting) -> (f64, f64) {
    let safe = seconds(&edge["values"]["safe"]);
    match edge["shape"].as_str().unwrap() {
        "safe" | "untried" => (setting.size.1, setting.size.0),
        "below" => (safe.unwrap(), f64::MAX),
        "above" => (0.0, safe.unwrap()),
        _ => (0.0, f64::MAX),
    }
}

fn by_margin(setting: &Setting, answer: &Answer, axis: &str) -> Option<String> {
    let finest = answer.margins.iter().filter_map(|it| it.breaks).fold(setting.size.1, f64::min).max(0.1);
    let [to, resolution] = [setting.size.1, finest / 100.0].map(|it| time(it).replace('\'', ""));
    let command = format!("margin FILE --axis {axis} --to {to} --steps 1 --resolution {resolution}");
    let result = event(&command, "drawn", &setting.text(), "margin");
    let differs = |harm: &Harm| {
        let edges = result["edges"].as_array().unwrap().iter();
        let edges = edges.filter(|edge| Harm::of_property(edge["property"].as_str().unwrap()) == *harm);
        let sizes = edges.map(|edge| sizes_of_edge(edge, setting));
        let (up_to, from) = sizes.fold((f64::MAX, 0.0_f64), |all, one| (all.0.min(one.0), all.1.max(one.1)));
        let (grid_up_to, grid_from) = safe_sizes(setting, answer, *harm);
        // The jumps of one clock may add up to a size that `margin` was not asked about.
        let is_in_range = |it: &Margin| it.safe_up_to().is_none() || it.breaks <= Some(setting.size.1);
        let is_done = answer.margin(*harm).is_some_and(|it| it.count <= 1 && is_in_range(it));
        // Without a safe size, the grid knows only the size of its failing run.
        let unvouched = answer.margin(*harm).filter(|it| it.safe.is_none()).and_then(|it| it.breaks);
        let is_lax = is_done
            && (exceeds(up_to, unvouched.unwrap_or(grid_up_to))
                || from < setting.size.1 && exceeds(grid_from * 0.9, from));
        // The grid only looks below the file's range if it has found the harm inside.
        let is_stricter_than = |answer: &Answer| {
            let (grid_up_to, grid_from) = safe_sizes(setting, answer, *harm);
            (up_to > 0.0 || is_done)
                && (grid_up_to.min(setting.size.1) > up_to * (1.0 + TOLERANCE)
                    || from < setting.size.1 && from > grid_from * (1.0 + TOLERANCE))
        };
        // An axis also strikes a client while it acquires. A file has to name the client for that.
        let at_client = || Answer::of("drawn", &setting.text().replace("who = 'holder'", "who = 'c1'"));
        is_lax || is_whole_axis(setting) && is_stricter_than(answer) && is_stricter_than(&at_client())
    };
    let harm = [Harm::Data, Harm::Exclusion].into_iter().find(differs)?;
    Some(format!(
        "`margin` differs about {harm:?}: {}",
        result["edges"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| format!("{} {} {}; ", it["property"], it["shape"], it["values"]))
            .collect::<String>()
    ))
}
