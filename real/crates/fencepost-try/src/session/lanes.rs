//! Deals races out to threads by a fixed rule, so that each testbed sees the same races every time.

use std::io;
use std::sync::mpsc::channel;

/// Lets the lanes take turns at the indices, and passes each result on as it comes. The first error ends the work.
pub(super) fn in_lanes<L: Send, R: Send>(
    lanes: &mut [L],
    indices: &[usize],
    work: impl Fn(&mut L, usize) -> io::Result<Option<R>> + Sync,
    on_result: &mut dyn FnMut(usize, R),
) -> io::Result<()> {
    let (count, work) = (lanes.len(), &work);
    std::thread::scope(|scope| {
        let (sender, results) = channel();
        for (first, lane) in lanes.iter_mut().enumerate() {
            let (sender, mut own) = (sender.clone(), indices.iter().skip(first).step_by(count));
            scope.spawn(move || own.all(|index| sender.send((*index, work(lane, *index))).is_ok()));
        }
        drop(sender);
        for (index, result) in results {
            if let Some(result) = result? {
                on_result(index, result);
            }
        }
        Ok(())
    })
}
