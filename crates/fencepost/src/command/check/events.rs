//! Lists the events of a counter-example.

use super::{Checked, story};
use fencepost_history::{CitedEvent, CounterExample};

/// Returns one line per event, with its position in the file, its owner and the operation.
pub(super) fn list(checked: &Checked, example: &CounterExample) -> String {
    let events = &example.events;
    let widest = |wide: &dyn Fn(&CitedEvent) -> usize| events.iter().map(wide).max().unwrap_or(0);
    let who = |event: &CitedEvent| checked.owners.name(event.who.0);
    let places = widest(&|event| place(event).chars().count());
    let names = widest(&|event| who(event).chars().count().min(40));
    let line = |event: &CitedEvent| {
        let (place, what) = (place(event), story::event(event));
        format!("  {place:<places$}  {:<names$}  {what}\n", who(event))
    };
    events.iter().map(line).collect()
}

fn place(event: &CitedEvent) -> String {
    let at = event.stamp.at.map(|at| format!("  t {at}")).unwrap_or_default();
    format!("line {}{at}", event.stamp.line)
}
