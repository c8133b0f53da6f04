//! Splits a list of work items among threads, and collects the results in order.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{iter, thread};

/// The number of threads to use: `wanted`, or one per CPU.
pub fn threads(wanted: Option<NonZero<usize>>) -> usize {
    wanted.map_or_else(|| thread::available_parallelism().map_or(1, NonZero::get), NonZero::get)
}

/// Processes equal parts of the items, each on its own thread. Results are in the order of the
/// items. Fails with the error of the first part that fails or panics.
pub fn in_parallel<T: Sync, R: Send>(
    items: &[T],
    threads: usize,
    work: impl Fn(&[T]) -> Result<R, String> + Sync,
) -> Result<Vec<R>, String> {
    let share = items.len().div_ceil(threads).max(1);
    thread::scope(|scope| {
        let work = &work;
        let parts: Vec<_> = items.chunks(share).map(|part| scope.spawn(move || work(part))).collect();
        let panicked = || Err("a thread of a search panicked".to_owned());
        // Wait for all threads, even if the first one failed.
        let done: Vec<_> = parts.into_iter().map(|part| part.join().unwrap_or_else(|_| panicked())).collect();
        done.into_iter().collect()
    })
}

/// Processes the items one by one on several threads, for work whose cost differs much from item to item. Results are
/// in the order of the items.
pub fn each_in_parallel<T: Sync, R: Send>(
    items: &[T],
    threads: usize,
    work: impl Fn(&T) -> R + Sync,
) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let take = || {
        let index = next.fetch_add(1, Ordering::Relaxed);
        Some((index, work(items.get(index)?)))
    };
    let mut done: Vec<(usize, R)> = thread::scope(|scope| {
        let workers: Vec<_> =
            (0..threads).map(|_| scope.spawn(|| iter::from_fn(take).collect::<Vec<_>>())).collect();
        workers
            .into_iter()
            .flat_map(|worker| worker.join().unwrap_or_else(|panic| resume_unwind(panic)))
            .collect()
    });
    done.sort_by_key(|(index, _)| *index);
    done.into_iter().map(|(_, result)| result).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_come_back_in_their_order() {
        let items: Vec<u32> = (0..10).collect();
        for threads in [1, 3, 10, 99] {
            let parts = in_parallel(&items, threads, |part| Ok(part.to_vec()));
            assert_eq!(parts.map(|parts| parts.concat()), Ok(items.clone()));
        }
        assert_eq!(in_parallel(&[0; 0], 2, |_| Ok(())), Ok(vec![]));
    }

    #[test]
    fn a_part_that_fails_or_panics_is_an_error() {
        let odd = |part: &[u32]| if part.contains(&7) { Err("seven".to_owned()) } else { Ok(()) };
        assert_eq!(in_parallel(&[1, 7, 9], 3, odd), Err("seven".to_owned()));
        let panics = |part: &[u32]| if part.contains(&7) { panic!("seven") } else { Ok(()) };
        assert!(in_parallel(&[1, 7, 9], 3, panics).is_err());
    }
}
