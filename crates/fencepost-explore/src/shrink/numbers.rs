//! Finds shorter and rounder values for the times of a fault.

use fencepost_model::{FaultParameter, Placement, PlannedFault, Span};

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000 * MILLISECOND;

/// Mutable references to all times and durations in a fault.
pub(super) fn times_of(fault: &mut PlannedFault) -> Vec<&mut Span> {
    let mut times = Vec::new();
    match &mut fault.place {
        Placement::At(at) => times.push(at),
        Placement::On(trigger) => times.push(&mut trigger.after),
        Placement::AtPoint(_) | Placement::WithMessage => {}
    }
    times.extend(fault.what.parameters_mut().into_iter().filter_map(|(_, parameter)| parameter.time()));
    times
}

/// A mutable reference to the size of a clock step; `None` for other faults.
pub(super) fn step_of(fault: &mut PlannedFault) -> Option<&mut i64> {
    match fault.what.size_mut()? {
        FaultParameter::Offset(by) => Some(by),
        _ => None,
    }
}

/// Whether a fault lasts no time, or delays or moves by nothing.
pub(super) fn is_empty(fault: &PlannedFault) -> bool {
    let mut fault = fault.what.clone();
    let hold = fault.parameter_mut("hold").and_then(FaultParameter::amount);
    let size = fault.size_mut().and_then(FaultParameter::amount);
    hold == Some(0) || size == Some(0)
}

/// Simpler values to try in place of `time` while shrinking. First come zero and the smaller values in the
/// series 1 ms, 2 ms, 5 ms, 10 ms and so on. Then comes `time` rounded down and up to 1 s, 100 ms, 10 ms and
/// 1 ms. No value leads back to the original, so shrinking terminates.
pub(super) fn simpler_times(time: Span) -> Vec<Span> {
    let mut candidates = Vec::new();
    let mut add = |nanos: u64| {
        if nanos != time.0 && !candidates.contains(&Span(nanos)) {
            candidates.push(Span(nanos));
        }
    };
    add(0);
    let powers = std::iter::successors(Some(MILLISECOND), |power| Some(power * 10));
    for power in powers.take_while(|power| *power < time.0) {
        [power, 2 * power, 5 * power].into_iter().filter(|smaller| *smaller < time.0).for_each(&mut add);
    }
    for unit in [SECOND, SECOND / 10, SECOND / 100, MILLISECOND].into_iter().filter(|unit| *unit < time.0) {
        if time.0.is_multiple_of(unit) {
            break;
        }
        [time.0 / unit * unit, time.0.div_ceil(unit) * unit].into_iter().for_each(&mut add);
    }
    candidates
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn smaller_ones_come_first_and_then_rounder_ones() {
        let of = |text: &str| -> Vec<String> {
            simpler_times(text.parse().expect("a time")).iter().map(Span::to_string).collect()
        };
        assert_eq!(of("4ms"), ["0s", "1ms", "2ms"]);
        assert_eq!(of("1s"), ["0s", "1ms", "2ms", "5ms", "10ms", "20ms", "50ms", "100ms", "200ms", "500ms"]);
        assert!(
            of("3s 926ms").ends_with(&["3s", "4s", "3s 900ms", "3s 920ms", "3s 930ms"].map(str::to_owned))
        );
        assert!(of("0s").is_empty());
        assert!(!of("500ms").contains(&"1s".to_owned()), "or 500ms would be tried for it again");
    }
}
