//! The set of defects that are switched on in a variant.

use fencepost_model::DefectSpec;

/// The defects of a variant, as bits. A defect's bit is its position in the data sheet of its lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EnabledDefects(u32);

impl EnabledDefects {
    /// Returns the set of the defects with these names. Panics if the data sheet does not have one
    /// of them: scenario files are checked against it, so that would be a bug of ours.
    pub fn named(specs: &[DefectSpec], names: &[String]) -> EnabledDefects {
        let bit = |name: &String| {
            let known = specs.iter().position(|spec| spec.name == name);
            1 << known.unwrap_or_else(|| panic!("the data sheet has no defect `{name}`"))
        };
        EnabledDefects(names.iter().map(bit).fold(0, |set, bit| set | bit))
    }

    /// Whether the defect at this position in the data sheet is on.
    pub const fn contains(self, place: usize) -> bool {
        self.0 & (1 << place) != 0
    }

    /// Whether this defect takes effect. Without the simulator none does, so the optimiser removes their branches.
    #[inline]
    pub(crate) const fn is_planted(self, place: usize) -> bool {
        cfg!(feature = "simulator") && self.contains(place)
    }

    /// Whether any defect takes effect.
    #[inline]
    pub(crate) const fn is_any_planted(self) -> bool {
        cfg!(feature = "simulator") && self.0 != 0
    }
}

// Tests in the workspace always have the simulator, so the compiler checks the other build.
#[cfg(not(feature = "simulator"))]
const _: () = assert!(!EnabledDefects(u32::MAX).is_planted(0), "a defect takes effect in production");
