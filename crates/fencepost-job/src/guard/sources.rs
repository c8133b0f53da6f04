//! Notices about the places from which a job takes its values.

use super::{GuardedLock, Notice, NoticeLevel};
use fencepost_jobfile::LoadedJob;

/// A warning for each value that no longer follows the same place of the application.
pub(super) fn changed_references(now: &GuardedLock, before: &GuardedLock) -> Vec<Notice> {
    let notice = |(key, old): (&String, &String)| {
        let text = match now.references.get(key) {
            Some(new) if new == old => return None,
            Some(new) => format!("this change reads `{key}` from {new}, and no longer from {old}"),
            None => {
                format!("this change no longer reads `{key}` from {old}, so the guard does not see it there")
            }
        };
        let place = if now.references.contains_key(key) { "lock" } else { key };
        Some(now.notice(NoticeLevel::Warning, place, text))
    };
    before.references.iter().filter_map(notice).collect()
}

pub(super) fn unchecked_places(job: &LoadedJob, lock: &GuardedLock) -> Vec<Notice> {
    let all = job.unchecked.iter();
    let level = NoticeLevel::Unclear;
    all.map(|it| Notice { level, lock: lock.name.clone(), place: it.place.clone(), text: it.sentence() })
        .collect()
}

/// Says once what several rows of one lock have in common. A floor can rise only if all of them have improved.
pub(super) fn merged(notices: Vec<Notice>, locks: &[GuardedLock]) -> Vec<Notice> {
    let lock_of =
        |notice: &Notice| locks.iter().find(|it| it.name == notice.lock).map(GuardedLock::name_in_file);
    let is_same = |one: &Notice, other: &Notice| {
        lock_of(one) == lock_of(other) && one.place == other.place && one.text == other.text
    };
    let is_kept = |(index, notice): &(usize, &Notice)| {
        let rows = locks.iter().filter(|it| Some(it.name_in_file()) == lock_of(notice)).count();
        let is_shared = notices.iter().filter(|other| is_same(notice, other)).count() == rows;
        let is_first = !notices[..*index].iter().any(|earlier| is_same(notice, earlier));
        is_first && (is_shared || notice.level != NoticeLevel::Improvement)
    };
    notices.iter().enumerate().filter(is_kept).map(|(_, notice)| notice.clone()).collect()
}
