//! Chooses the `accept-margin` with which a row passes against its baseline.

use super::{Accepting, Edits};
use fencepost_jobfile::DesignEdit;
use fencepost_model::Span;
use fencepost_scenario::Accept;
use fencepost_sweep::Harm;
use fencepost_sweep::store::{MarginTrend, PropertyChange, StoredMargin, StoredRow};

impl Accepting<'_> {
    pub(super) fn add_margin(&self, row: &StoredRow, edits: &mut Edits) {
        let Some(comparison) = self.comparison.filter(|_| self.how == Accept::Weaker) else { return };
        let (scenario, variant) = (&row.head.scenario, &row.head.variant);
        let smaller = comparison
            .margins(MarginTrend::Smaller)
            .filter(|(of, _)| (&of.scenario, &of.variant) == (scenario, variant));
        let smaller = smaller.filter_map(|(_, change)| change.now.as_ref().map(StoredMargin::accepting_size));

        // A violation that the files have allowed all along can only be accepted by its size.
        let compared = comparison.answer(scenario, variant).unwrap_or(row);
        let is_listed =
            |it: &&PropertyChange| it.can_be_accepted() && row.head.expect.allows_by_name(&it.property);
        let size_of = |change: &PropertyChange| {
            let mut margins = compared.search.iter().flat_map(|search| &search.margins);
            let margin = margins.find(|it| it.harm() == Harm::of_property(&change.property));
            margin.map_or(Span::ZERO, StoredMargin::accepting_size)
        };
        let Some(least) = smaller.chain(self.changes_of(row).filter(is_listed).map(size_of)).min() else {
            return;
        };
        // An unchanged value accepts nothing new.
        let below_old = row.head.expect.accepted_margin.map(|old| old.saturating_sub(Span::from_millis(1)));
        let size = below_old.map_or(least, |old| old.min(least));

        let is_in_design = row.head.design.is_some();
        if is_in_design {
            edits.edit_design(row, DesignEdit::AcceptMargin(size));
        } else {
            edits.accepted_margin = Some(edits.accepted_margin.map_or(size, |other| other.min(size)));
        }
        edits.tell(row, is_in_design, &format!("the margins of {variant} may shrink to {size}"));
    }
}
