//! One part of a search that is split between machines.

use super::{SearchFindings, SearchTarget, Strategy};
use fencepost_sweep::{Partition, StopFlag};

/// Runs every N-th work unit of another strategy, so that N parts together cover the search exactly once.
pub struct PartialStrategy {
    pub whole: Box<dyn Strategy>,
    pub partition: Partition,
}

impl Strategy for PartialStrategy {
    fn word(&self) -> &'static str {
        self.whole.word()
    }

    fn bounds(&self) -> Vec<String> {
        let mut lines = self.whole.bounds();
        lines.push(format!("only part {} of these plans", self.partition));
        lines
    }

    fn options(&self) -> Vec<(&'static str, String)> {
        [self.whole.options(), vec![("partition", self.partition.to_string())]].concat()
    }

    fn layout(&self) -> Vec<u64> {
        self.whole.layout()
    }

    fn units(&self) -> Option<u64> {
        let Partition { part, of } = self.partition;
        self.whole.units().map(|units| (units + of - part) / of)
    }

    fn work(&self, target: &SearchTarget<'_>, unit: u64, stop: &StopFlag) -> Option<SearchFindings> {
        self.whole.work(target, unit * self.partition.of + self.partition.part - 1, stop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A stub strategy with this many empty work units.
    struct Units(u64);

    impl Strategy for Units {
        fn word(&self) -> &'static str {
            "units"
        }

        fn bounds(&self) -> Vec<String> {
            Vec::new()
        }

        fn units(&self) -> Option<u64> {
            Some(self.0)
        }

        fn work(&self, _: &SearchTarget<'_>, _: u64, _: &StopFlag) -> Option<SearchFindings> {
            None
        }
    }

    #[test]
    fn the_parts_have_all_units() {
        for units in 0..20 {
            let of_part = |part| {
                let partition = Partition { part, of: 3 };
                PartialStrategy { whole: Box::new(Units(units)), partition }
                    .units()
                    .expect("the stub has a finite number of units")
            };
            assert_eq!((1..=3).map(of_part).sum::<u64>(), units);
        }
    }
}
