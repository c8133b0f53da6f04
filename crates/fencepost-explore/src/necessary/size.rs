//! The size of a fault: its duration, delay, step or drift.

use fencepost_model::{Fault, PacketFault, Span};

/// The size of a fault, in nanoseconds or parts per million. `None` for faults without a size.
pub(super) fn size_of(fault: &Fault) -> Option<u64> {
    Some(match fault {
        Fault::Pause { hold, .. }
        | Fault::Suspend { hold, .. }
        | Fault::Hang { hold, .. }
        | Fault::Partition { hold, .. }
        | Fault::Stall { hold, .. }
        | Fault::Loss { hold, .. }
        | Fault::Duplicate { hold, .. } => hold.0,
        Fault::Delay { by, .. } | Fault::Reorder { by, .. } => by.0,
        Fault::Message { effect: PacketFault::Delay(by), .. } => by.0,
        Fault::Skew { by, .. } | Fault::Jump { by, .. } => by.unsigned_abs(),
        Fault::Drift { ppm, .. } => u64::from(ppm.unsigned_abs()),
        _ => return None,
    })
}

/// The same fault with another size and the same sign.
pub(super) fn resized(fault: &Fault, size: u64) -> Fault {
    let mut fault = fault.clone();
    match &mut fault {
        Fault::Pause { hold, .. }
        | Fault::Suspend { hold, .. }
        | Fault::Hang { hold, .. }
        | Fault::Partition { hold, .. }
        | Fault::Stall { hold, .. }
        | Fault::Loss { hold, .. }
        | Fault::Duplicate { hold, .. } => *hold = Span(size),
        Fault::Delay { by, .. } | Fault::Reorder { by, .. } => *by = Span(size),
        Fault::Message { effect: PacketFault::Delay(by), .. } => *by = Span(size),
        Fault::Skew { by, .. } | Fault::Jump { by, .. } => *by = size as i64 * by.signum(),
        Fault::Drift { ppm, .. } => *ppm = size as i32 * ppm.signum(),
        _ => {}
    }
    fault
}

/// Formats a size for the user.
pub(super) fn describe(fault: &Fault, size: u64) -> String {
    match fault {
        Fault::Drift { .. } => format!("{size} ppm"),
        _ => Span(size).to_string(),
    }
}
