//! The check that every reader of a numbered format makes before it reads anything else.

/// The advice for a file that [`newer`] refuses.
pub const UPGRADE_HELP: &str = "upgrade fencepost to read it";

/// Returns the sentence that refuses `subject`, if its format is newer than the newest that this build reads.
pub fn newer(subject: &str, format: u64, newest: u32) -> Option<String> {
    (format > u64::from(newest)).then(|| {
        format!("{subject} has format {format}, which is newer than this fencepost: it reads up to format {newest}")
    })
}
