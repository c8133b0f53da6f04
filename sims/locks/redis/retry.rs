//! Sends commands, and retries those whose outcome is unknown.

use super::{RedisLock, RedisSettings, WaitBy};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Command, Entry, KeyValue, Script};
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
    /// Sends a command once and waits for its answer for up to `command_timeout`.
    #[inline(always)]
    pub(super) fn send(&self, purpose: Purpose, command: Command) -> impl Future<Output = Reply<Answer>> {
        let until = self.env.mono() + self.settings.command_timeout;
        let command = match &self.rewrite {
            Some(rewrite) => rewrite(command),
            None => command,
        };
        self.store.run(purpose, command, until)
    }

    /// Sends a command, and retries it up to `retries` times while it is unanswered. The closure `command`
    /// builds each try; its argument says whether an earlier try may have been executed. `again` is called
    /// before each retry.
    ///
    /// Any try may reach the store late, so this is only safe for commands that contain the unique value of
    /// `entry`.
    #[cfg_attr(not(feature = "simulator"), expect(unused_variables, reason = "only a bug reads `entry`"))]
    pub(super) async fn send_with_retry(
        &self,
        purpose: Purpose,
        entry: &Entry,
        retries: u64,
        command: impl Fn(bool) -> Command,
        mut again: impl FnMut(),
    ) -> RetryOutcome {
        #[cfg(feature = "simulator")]
        if self.settings.splits_command(purpose) {
            return Box::pin(self.send_split(purpose, entry)).await;
        }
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
            let reply = match self.settings.defects.is_any_planted() {
                #[cfg(feature = "simulator")]
                true => Box::pin(self.send_with_defects(purpose, command)).await,
                _ => self.send(purpose, command).await,
            };
            match reply {
                reply @ Reply::Done(_) => return RetryOutcome { reply, sent_at, last_unanswered },
                Reply::Unknown => {
                    last_unanswered = Some(sent_at);
                    if purpose == Purpose::Release && !self.settings.release_again {
                        break;
                    }
                }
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

impl Entry {
    /// Sets the key if it does not exist. Also succeeds if an earlier try of this command set it.
    pub(super) fn acquire_retry(&self, settings: &RedisSettings) -> Command {
        let (key, value) = (self.key.clone(), self.value);
        let lives = settings.expiry.then(|| settings.sent_ttl());
        let counter = self.counter(settings);
        Command::Eval(match settings.wait_by {
            WaitBy::Polling => Script::SetIfAbsentOrEqual { key, value, lives, counter },
            WaitBy::Notice => Script::SetOrReturnTtl { key, value, lives, counter },
        })
    }
}
