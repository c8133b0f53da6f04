//! Repeats the attempts of an acquire.

use fencepost_lock::{Acquired, Env};
use fencepost_model::{Mono, Refusal, Span};

/// Repeats an acquire attempt until it returns `Ok` or `until` has passed. An error means "try again".
pub(crate) async fn repeat_attempts<E: Env, T>(
    env: &E,
    pause: Span,
    until: Mono,
    attempt: impl AsyncFn() -> Result<Acquired<T>, Refusal>,
) -> Acquired<T> {
    loop {
        let refusal = match attempt().await {
            Ok(acquired) => return acquired,
            Err(refusal) => refusal,
        };
        let next = env.mono() + pause;
        if next >= until {
            return Acquired::Refused(refusal);
        }
        env.sleep_until(next).await;
    }
}
