//! The probe: an extra owner that checks, after all faults have ended, that the lock can still be acquired.

use crate::{ObservedEnv, Owner};
use fencepost_model::{LockId, Mode, Span, UseCase, WorkloadPlan};

/// The time that the probe waits after a failed acquire before it tries again.
const RETRY_DELAY: Span = Span::from_millis(10);

/// Asks for `lock` until it is granted, and then releases it.
pub async fn probe<E: ObservedEnv>(owner: Owner<E>, lock: LockId) {
    // The owners of a tick or a try-lock give up at once. With so little patience, the probe would ask far more often than the lock polls.
    let plan = owner.plan();
    let patience = match plan.patience {
        patience if plan.use_case() == Some(UseCase::Tick) => patience.max(plan.period()),
        Span::ZERO => WorkloadPlan::default().patience,
        patience => patience,
    };
    loop {
        match owner.acquire_beside(lock, Mode::Exclusive, None, patience).await {
            Ok(guard) => {
                guard.release().await;
                return;
            }
            Err(_) => owner.env().sleep(RETRY_DELAY).await,
        }
    }
}
