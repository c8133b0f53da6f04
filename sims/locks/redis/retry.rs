//! Retries of commands whose outcome is unknown.

use super::{RedisDefect, RedisLock};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Command, KeyValue};
use fencepost_lock::{Env, Reply};
use fencepost_model::{Mono, Span};

/// The outcome of a command after all retries.
pub(super) struct RetryOutcome {
    /// The reply to the last try. It is `Refused` only if none of the tries could be sent.
    pub reply: Reply<Answer>,
    /// When the last try was sent.
    pub sent_at: Mono,
    /// When the last unanswered try was sent, if any. It may still be in flight.
    pub last_unanswered: Option<Mono>,
}

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Sends a command, and retries it up to `retries` times while it is unanswered. The closure `command`
    /// builds each try; its argument says whether an earlier try may have been executed. `again` is called
    /// before each retry.
    ///
    /// Any try may reach the store late, so this is only safe for commands that contain the tenure's unique
    /// value.
    pub(super) async fn send_with_retry(
        &self,
        purpose: Purpose,
        retries: u64,
        command: impl Fn(bool) -> Command,
        mut again: impl FnMut(),
    ) -> RetryOutcome {
        let mut last_unanswered = None;
        let mut sent_at = self.env.mono();
        for copy in 0..retries.saturating_add(1) {
            if copy > 0 {
                let pause = self.settings.pause_before(copy);
                if pause > Span::ZERO {
                    self.env.sleep(pause).await;
                }
                again();
                sent_at = self.env.mono();
            }
            let command = command(last_unanswered.is_some());
            let reply = 'sent: {
                #[cfg(feature = "simulator")]
                if let Some(leftovers) = &self.leftovers
                    && self.settings.has(RedisDefect::LateReplyMisread)
                {
                    break 'sent Box::pin(self.send_on_reused_connection(leftovers, purpose, command)).await;
                }
                self.send(purpose, command).await
            };
            match reply {
                reply @ Reply::Done(_) => return RetryOutcome { reply, sent_at, last_unanswered },
                Reply::Unknown => last_unanswered = Some(sent_at),
                // The server refused the connection, so this try was not sent. Earlier tries may still have
                // been executed.
                Reply::Refused if !self.settings.refused_again => break,
                Reply::Refused => {}
            }
        }
        let reply = if last_unanswered.is_some() { Reply::Unknown } else { Reply::Refused };
        RetryOutcome { reply, sent_at, last_unanswered }
    }
}
