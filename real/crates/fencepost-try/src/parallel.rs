//! Runs tasks on a pool of threads.

use fencepost_model::StopFlag;
use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;

/// Calls `work` with each task, and passes the results to `on_result` in the
/// order of the tasks. No task begins once `stop` is raised. The first error raises it and is returned,
/// unless it only says that the task was interrupted.
pub fn in_parallel<T: Sync, R: Send>(
    tasks: &[T],
    jobs: usize,
    stop: &StopFlag,
    work: impl Fn(&T) -> io::Result<R> + Sync,
    on_result: &mut dyn FnMut(R),
) -> io::Result<()> {
    let (next, (sender, results)) = (AtomicUsize::new(0), mpsc::channel());
    std::thread::scope(|scope| {
        for _ in 0..jobs.min(tasks.len()) {
            let (sender, next, work) = (sender.clone(), &next, &work);
            scope.spawn(move || {
                while !stop.is_raised() {
                    let index = next.fetch_add(1, Ordering::Relaxed);
                    if tasks.get(index).is_none_or(|task| sender.send((index, work(task))).is_err()) {
                        return;
                    }
                }
            });
        }
        drop(sender);
        let (mut out_of_order, mut next_to_report) = (BTreeMap::new(), 0);
        for (index, result) in results {
            match result {
                Ok(result) => drop(out_of_order.insert(index, result)),
                Err(error) => {
                    stop.raise();
                    if error.kind() != io::ErrorKind::Interrupted {
                        return Err(error);
                    }
                }
            }
            while let Some(result) = out_of_order.remove(&next_to_report) {
                on_result(result);
                next_to_report += 1;
            }
        }
        out_of_order.into_values().for_each(on_result);
        Ok(())
    })
}
