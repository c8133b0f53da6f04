//! Lists the events of a counter-example.

use super::{Checked, story};
use fencepost_history::{CitedEvent, CounterExample};

/// Returns one line per event, with its position in the file, its owner and the operation.
pub(super) fn list(checked: &Checked, example: &CounterExample) -> String {
    let events = &example.events;
    let widest = |wide: &dyn Fn(&CitedEvent) -> usize| events.iter().map(wide).max().unwrap_or(0);
    let who = |event: &CitedEvent| checked.owner(event.who);
    let places = widest(&|event| place(checked, event).chars().count());
    let names = widest(&|event| who(event).chars().count().min(40));
    let line = |event: &CitedEvent| {
        let (place, what) = (place(checked, event), story::event(event));
        format!("  {place:<places$}  {:<names$}  {what}\n", who(event))
    };
    events.iter().map(line).collect()
}

fn place(checked: &Checked, event: &CitedEvent) -> String {
    let label = |time: &str| if time.contains(':') { "  " } else { "  t " };
    let time = checked.time(event.stamp).map(|time| [label(&time), &time].concat());
    checked.position(event.stamp.line) + &time.unwrap_or_default()
}
