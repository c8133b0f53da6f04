//! The random decisions of one power cut.

/// The part of some unsynced changes that has reached the disk.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Survivors {
    None,
    All,
    /// The oldest changes, up to a random point.
    Oldest,
    /// A random subset, because the kernel and the disk may write in any order.
    Scattered,
}

/// Decides how much survives of each file and of the names.
pub struct PowerCut<'a> {
    /// `None` if each file has a fate of its own.
    everywhere: Option<Survivors>,
    draw: Box<dyn FnMut() -> u64 + 'a>,
}

impl<'a> PowerCut<'a> {
    /// Of eight cuts, three lose everything and one loses nothing.
    pub fn drawn(draw: impl FnMut() -> u64 + 'a) -> PowerCut<'a> {
        let mut cut = PowerCut { everywhere: None, draw: Box::new(draw) };
        cut.everywhere = match cut.below(8) {
            0..3 => Some(Survivors::None),
            3 => Some(Survivors::All),
            _ => None,
        };
        cut
    }

    pub fn losing_everything() -> PowerCut<'a> {
        PowerCut::drawn(|| 0)
    }

    pub(crate) fn survivors(&mut self) -> Survivors {
        use Survivors::{All, None, Oldest, Scattered};
        self.everywhere.unwrap_or_else(|| [None, All, Oldest, Oldest, Scattered][self.below(5)])
    }

    pub(crate) fn below(&mut self, bound: usize) -> usize {
        below((self.draw)(), bound as u64) as usize
    }
}

/// Scales 64 random bits to a number below `bound`; 0 if that is 0.
pub(crate) const fn below(drawn: u64, bound: u64) -> u64 {
    ((drawn as u128 * bound as u128) >> 64) as u64
}
