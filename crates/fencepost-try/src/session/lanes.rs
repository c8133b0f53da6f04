//! Deals races out to threads by a fixed rule, so that each testbed sees the same races every time.

use std::io;
use std::sync::mpsc::channel;

/// Lets the lanes take turns at the indices, and passes the results on in that order. The first error ends the work.
pub(super) fn in_lanes<L: Send, R: Send>(
    lanes: &mut [L],
    indices: &[usize],
    work: impl Fn(&mut L, usize) -> io::Result<Option<R>> + Sync,
    on_result: &mut dyn FnMut(usize, R),
) -> io::Result<()> {
    let (count, work) = (lanes.len(), &work);
    std::thread::scope(|scope| {
        let lanes = lanes.iter_mut().enumerate().map(|(first, lane)| {
            let (sender, results) = channel();
            let mut own = indices.iter().skip(first).step_by(count);
            scope.spawn(move || own.all(|index| sender.send(work(lane, *index)).is_ok()));
            results
        });
        let results = Vec::from_iter(lanes);
        for (index, results) in indices.iter().zip(results.iter().cycle()) {
            if let Some(result) = results.recv().expect("a lane answers for each of its indices")? {
                on_result(*index, result);
            }
        }
        Ok(())
    })
}
