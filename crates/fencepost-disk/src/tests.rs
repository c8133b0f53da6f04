use crate::{Content, FileChanges, NameChange, NameChanges, PowerCut, corrupt, failed_write};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher};

const CUTS: u64 = 1_000;

fn draws(seed: u64) -> impl FnMut() -> u64 {
    let mut hasher = DefaultHasher::new();
    move || {
        hasher.write_u64(seed);
        hasher.finish()
    }
}

#[derive(Clone)]
struct File(Vec<u8>, FileChanges);

impl File {
    fn synced(text: &str) -> File {
        File(text.into(), FileChanges::default())
    }

    fn write(mut self, number: u64, start: usize, text: &str) -> File {
        let old = self.0.iter().skip(start).take(text.len()).copied().collect();
        self.1.record_write(number, start as u64..(start + text.len()) as u64, old, self.0.len() as u64);
        self.0.write_from(start as u64, text.as_bytes()).unwrap();
        self
    }

    fn resize(mut self, number: u64, length: usize) -> File {
        let old = self.0.get(length..).unwrap_or_default().to_vec();
        self.1.record_length(number, length as u64, old, self.0.len() as u64);
        self.0.resize(length, 0);
        self
    }

    /// Counts the power cuts that leave each content. Checks that the story mentions every difference.
    fn counts(&self) -> BTreeMap<String, u64> {
        let mut counts = BTreeMap::new();
        for seed in 0..CUTS {
            let File(mut content, changes) = self.clone();
            let loss = changes.lose_power(&mut content, &mut PowerCut::drawn(draws(seed))).unwrap();
            assert!(content == self.0 || loss.describe("f".as_ref()).is_some());
            *counts.entry(String::from_utf8(content).unwrap().replace('\0', "0")).or_default() += 1;
        }
        counts
    }

    fn outcomes(&self) -> Vec<String> {
        self.counts().into_keys().collect()
    }
}

#[test]
fn an_append_is_often_lost_and_often_kept_and_may_be_torn_or_zeros() {
    let file = File::synced("old").write(1, 3, "new");
    assert_eq!(file.outcomes(), ["old", "old000", "oldn", "oldne", "oldnew"]);
    assert!(file.counts()["old"] > CUTS / 3 && file.counts()["oldnew"] > CUTS / 5);
}

#[test]
fn a_sync_covers_only_earlier_changes() {
    let mut file = File::synced("").write(1, 0, "a").write(2, 1, "b");
    file.1.sync(1);
    assert_eq!(file.outcomes(), ["a", "a0", "ab"]);
}

#[test]
fn a_truncation_goes_together_with_the_writes_to_its_last_block() {
    assert_eq!(File::synced("older").write(1, 0, "new__").resize(2, 3).outcomes(), ["new", "new__", "older"]);
    assert_eq!(File::synced("old").resize(1, 0).write(2, 0, "n").outcomes(), ["", "0", "n", "old"]);
}

#[test]
fn sectors_survive_in_any_order() {
    let outcomes = File::synced(&"o".repeat(514)).write(1, 510, "nnnn").outcomes();
    assert_eq!(Vec::from_iter(outcomes.iter().map(|it| &it[509..])), ["onnnn", "onnoo", "ooonn", "ooooo"]);
}

#[test]
fn synced_bytes_that_nobody_changed_are_never_harmed() {
    for seed in 0..20 {
        let (mut file, mut draw, mut untouched) =
            (File::synced(&"s".repeat(5_000)), draws(seed), vec![true; 5_000]);
        for number in 1..6 {
            let (at, count) = (draw() as usize % 6_000, draw() as usize % 900);
            let resizes = count < 200;
            file = if resizes { file.resize(number, at) } else { file.write(number, at, &"w".repeat(count)) };
            untouched
                .iter_mut()
                .skip(at)
                .take(if resizes { usize::MAX } else { count })
                .for_each(|it| *it = false);
            match draw() % 5 {
                0 => file.1.fail_sync(number),
                1 => file.1.sync(number - 1),
                _ => {}
            }
        }
        for left in file.outcomes() {
            assert!((0..5_000).all(|at| !untouched[at] || left.get(at..=at) == Some("s")), "seed {seed}");
        }
    }
}

#[test]
fn after_a_failed_sync_only_another_write_to_the_block_saves_the_data() {
    let mut file = File::synced("old").write(1, 0, "newer");
    file.1.fail_sync(1);
    file.1.sync(1);
    assert_eq!(file.outcomes(), ["old00"]);
    for (start, left) in [(5, "newer"), (4096, "old00")] {
        let mut file = file.clone().write(2, start, "!");
        file.1.sync(2);
        assert!(file.outcomes().iter().all(|it| it.starts_with(left) && it.ends_with('!')));
    }
}

/// The sets of changes that can be lost after a sync of a folder. `+a` creates, `-a` removes and `a>b` renames.
fn lost_names(changes: &str, synced: &str) -> Vec<String> {
    let lost = |seed| {
        let mut names = NameChanges::default();
        for word in changes.split(' ') {
            let change = match word.split_once('>') {
                Some((from, to)) => NameChange::Renamed { from: from.into(), to: to.into(), replaced: None },
                None if word.starts_with('+') => NameChange::Created(word[1..].into()),
                None => NameChange::Removed(word[1..].into(), ()),
            };
            names.record(0, change);
        }
        names.sync(synced.as_ref(), 0);
        let words =
            names.lose_power(&mut PowerCut::drawn(draws(seed))).into_iter().rev().map(|it| match it {
                NameChange::Created(path) => format!("+{}", path.display()),
                NameChange::Removed(path, ()) => format!("-{}", path.display()),
                NameChange::Renamed { from, to, .. } => format!("{}>{}", from.display(), to.display()),
            });
        Vec::from_iter(words).join(" ")
    };
    Vec::from_iter(BTreeSet::from_iter((0..CUTS).map(lost)))
}

#[test]
fn names_keep_their_order_only_where_they_depend_on_each_other() {
    assert_eq!(lost_names("+a a>b", "other"), ["", "+a a>b", "a>b"]);
    assert_eq!(lost_names("+a -b", "other"), ["", "+a", "+a -b", "-b"]);
    assert_eq!(lost_names("+d +d/a", "other"), ["", "+d +d/a", "+d/a"]);
}

#[test]
fn a_sync_of_a_folder_saves_the_names_in_it_and_not_its_own() {
    assert_eq!(lost_names("+d +d/a", "d"), ["", "+d"]);
    assert_eq!(lost_names("+d +d/a", ""), ["", "+d/a"]);
    assert_eq!(lost_names("+d/a d>e", "e"), ["", "d>e"]);
    assert_eq!(lost_names("+d a>d/a", "d"), [""]);
}

#[test]
fn a_failed_write_overwrites_only_whole_sectors() {
    let parts = |length| {
        BTreeSet::from_iter((0..CUTS).filter_map(|seed| failed_write(510..514, length, draws(seed))))
    };
    assert_eq!([parts(1_000), parts(510)], [[0, 2].into(), [0, 1, 2, 3].into()]);
}

#[test]
fn corruption_always_changes_the_used_part_of_a_file() {
    let whole = [vec![7; 600], vec![0; 100_000]].concat();
    for seed in 0..50 {
        let mut content = whole.clone();
        assert!(corrupt(&mut content, "f".as_ref(), draws(seed)).unwrap().is_some());
        assert!(content != whole && content[600..] == whole[600..]);
    }
    assert_eq!(corrupt(&mut vec![0; 9], "f".as_ref(), draws(0)).unwrap(), None);
}
