//! Applies power cuts, `corrupt` and `wipe` to the files in memory.

use super::{Disk, Entry, File, short};
use fencepost_disk::{NameChange, PowerCut, WIPED, corrupt};
use fencepost_model::FaultKind;
use fencepost_sim::ServerContext;
use std::mem::take;

const IN_MEMORY: &str = "a file in memory has no errors";

impl Disk {
    pub fn lose_power(&mut self, world: &mut ServerContext<'_>) {
        if !self.is_harsh {
            return self.lose_power_mildly(|| world.random());
        }
        let mut cut = PowerCut::drawn(|| world.random());
        let mut story = self.lose_names(&mut cut);
        for (path, entry) in &self.names {
            if let Entry::File(index) = *entry {
                let File { content, changes } = &mut self.files[index];
                story.extend(
                    take(changes).lose_power(content, &mut cut).expect(IN_MEMORY).describe(&short(path)),
                );
            }
        }
        drop(cut);
        story.into_iter().for_each(|what| world.report_file(|| what));
    }

    /// Returns the story's words for the losses, each only once.
    fn lose_names(&mut self, cut: &mut PowerCut<'_>) -> Vec<String> {
        let mut story = Vec::new();
        for change in self.name_changes.lose_power(cut) {
            story.extend(Some(change.describe(short)).filter(|what| !story.contains(what)));
            match change {
                NameChange::Created(path) => self.names.retain(|it, _| !it.starts_with(&path)),
                NameChange::Removed(path, entry) => _ = self.names.insert(path, entry),
                NameChange::Renamed { from, to, replaced } => {
                    let moved = self.names.remove(&to).expect("later changes of the name are undone");
                    self.names.insert(from, moved);
                    self.names.extend(replaced.map(|entry| (to, entry)));
                }
            }
        }
        story
    }

    /// The rule of plans before format 3. The names and each file go back to their last sync with a chance of one
    /// half. Otherwise a file that has only grown keeps a random part of the new bytes.
    fn lose_power_mildly(&mut self, mut draw: impl FnMut() -> u64) {
        let cut = &mut PowerCut::losing_everything();
        if draw() & 1 == 0 {
            self.lose_names(cut);
        }
        self.name_changes.sync_all(self.changes);
        for File { content, changes } in &mut self.files {
            let mut synced = content.clone();
            take(changes).lose_power(&mut synced, cut).expect(IN_MEMORY);
            if synced == *content || draw() & 1 == 0 {
                *content = synced;
            } else if let Some(growth) = content.strip_prefix(synced.as_slice()) {
                content.truncate(synced.len() + (draw() % (growth.len() as u64 + 1)) as usize);
            }
        }
    }

    /// Applies the `corrupt` and `wipe` faults that have hit the machine.
    pub fn suffer_damage(&mut self, world: &mut ServerContext<'_>) {
        for fault in world.take_disk_damage() {
            if fault == FaultKind::Wipe {
                *self = Disk::empty(self.is_harsh);
                world.report_file(|| WIPED.to_owned());
                continue;
            }
            let mut names = Vec::from_iter(&self.names);
            names.sort_by_cached_key(|_| world.random());
            let damage = names.into_iter().find_map(|(path, entry)| {
                let Entry::File(index) = *entry else { return None };
                corrupt(&mut self.files[index].content, &short(path), || world.random()).expect(IN_MEMORY)
            });
            damage.into_iter().for_each(|what| world.report_file(|| what));
        }
    }
}
