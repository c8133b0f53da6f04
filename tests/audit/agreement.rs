//! Asks a second question whose answer has to fit the grid's: another command, or a change that cannot help.

use super::answer::{Answer, Flaw, TOLERANCE, event, seconds};
use super::setting::{Column, Renewal, Setting, time};
use fencepost_sweep::Harm;

pub fn check(setting: &Setting, answer: &Answer) -> Vec<(Flaw, String)> {
    let axis = match setting.column {
        _ if setting.repeats => None,
        Column::Pause => Some("pause.hold"),
        Column::SkewServer if setting.family() == "redis" => Some("jump.by"),
        _ => None,
    };
    let difference = match (setting.question, axis) {
        (0..2, _) => renamed(setting, answer),
        (2..4, _) => widened(setting, answer),
        (4..8, Some(axis)) => by_margin(setting, answer, axis),
        (_, Some(axis)) => by_advise(setting, answer, axis),
        _ => None,
    };
    Vec::from_iter(difference.map(|why| (Flaw::Disagreement, why)))
}

/// Whether a safe size is too large beside a margin of the grid, which was rounded down to two digits.
fn exceeds(safe: f64, rounded: f64) -> bool {
    let step = 10_f64.powf((rounded.max(0.01) * 1.000_001).log10().floor() - 1.0);
    safe > (rounded + step) * (1.0 + TOLERANCE)
}

/// Whether one answer reassures where the other does not.
fn is_kinder(one: &Answer, other: &Answer) -> bool {
    let is_wider = |safe| other.worst.is_some() && exceeds(safe, other.safe_up_to().unwrap_or(0.0));
    one.unclear.is_none()
        && (other.worst.is_some_and(|harm| one.misses(harm).is_some())
            || one.safe_up_to().is_some_and(is_wider))
}

fn renamed(setting: &Setting, answer: &Answer) -> Option<String> {
    let second = setting.text().replace("[variant.it]", "[variant.first]\nlock = 'optimistic'\n[variant.it]");
    let other = Answer::of("z", &second);
    (is_kinder(&other, answer) || is_kinder(answer, &other))
        .then(|| format!("as the second variant of z.toml, it gets {other:?}"))
}

fn widened(setting: &Setting, answer: &Answer) -> Option<String> {
    let size = (setting.size.0 / 2.0, setting.size.1 * 1.7);
    let other = Answer::of("drawn", &Setting { size, ..setting.clone() }.text());
    is_kinder(&other, answer).then(|| format!("with sizes of {size:?}, it gets {other:?}"))
}

/// The largest size at which the grid sees no second holder; `None` if it names none.
fn safe_size(setting: &Setting, answer: &Answer) -> Option<f64> {
    match answer.worst {
        None => Some(setting.size.1),
        Some(_) => answer.safe_up_to().filter(|_| answer.harm_at_margin <= Some(Harm::Exclusion)),
    }
}

fn by_margin(setting: &Setting, answer: &Answer, axis: &str) -> Option<String> {
    let of_grid = safe_size(setting, answer)?;
    let [to, resolution] = [setting.size.1, of_grid.max(0.1) / 100.0].map(|it| time(it).replace('\'', ""));
    let command = format!("margin FILE --axis {axis} --to {to} --steps 1 --resolution {resolution}");
    let result = event(&command, "drawn", &setting.text(), "margin");
    let edges = result["edges"].as_array().unwrap().iter().filter(|edge| edge["shape"] != "safe");
    let safe =
        edges.map(|edge| seconds(&edge["values"]["safe"]).unwrap_or(0.0)).fold(setting.size.1, f64::min);
    (exceeds(safe, of_grid) || of_grid > safe * (1.0 + TOLERANCE))
        .then(|| format!("`margin` calls {safe} s safe"))
}

/// `advise` assumes a rival at the worst moment, so it may be stricter by the time that a client waits between attempts.
fn by_advise(setting: &Setting, answer: &Answer, axis: &str) -> Option<String> {
    let of_grid = safe_size(setting, answer)
        .filter(|_| setting.gate() == "none" && setting.renewal != Renewal::ByHolder)?;
    let round_trip = 2.0 * setting.latency.map_or(0.02, |(_, most)| most);
    let text = format!(
        "{}obeys-deadline = {}\n[environment]\nholds.max = {}\nround-trip.max = {}\n",
        setting.lock_keys(),
        setting.obeys_deadline,
        time(setting.work.1),
        time(round_trip)
    );
    let result = event("advise FILE", "drawn", &text, "advice");
    let row = result["hazards"].as_array().unwrap().iter().find(|row| row["axis"] == axis).unwrap();
    let safe = seconds(&row["safe"]).unwrap_or(0.0);
    let is_lax = answer.worst.is_some() && exceeds(safe, of_grid);
    let allowance = 2.0 * setting.retry() + 8.0 * round_trip;
    let is_strict = !setting.is_preset() && of_grid > safe * (1.0 + TOLERANCE) + allowance;
    (is_lax || is_strict).then(|| format!("`advise` calls {safe} s safe"))
}
