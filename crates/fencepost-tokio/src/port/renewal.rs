//! Reports failed renewals through `tracing`. The ports do so, because they see the requests of any lock.

use crate::TokioEnv;
use fencepost_catalogue::stores::Purpose;
use fencepost_catalogue::stores::kv::{Answer, Command, Script};
use fencepost_lock::{Env, Reply};
use fencepost_model::Mono;

/// Returns a function for the reply to `command`, which warns if a renewal has failed.
pub(super) fn reporter(
    env: &TokioEnv,
    purpose: Purpose,
    command: &Command,
) -> impl FnOnce(&Reply<Answer>) + use<> {
    let renewal = (purpose == Purpose::Extend).then(|| {
        let key = match command {
            Command::Eval(Script::ExpireIfEqual { key, .. }) | Command::Expire { key, .. } => {
                Some(key.clone())
            }
            _ => None,
        };
        (env.clone(), env.mono(), key)
    });
    move |reply| {
        if let Some((env, began, key)) = renewal {
            report(&env, began, key.as_deref(), reply);
        }
    }
}

/// `lock` is `None` for a command of the user's own, whose key and answers only that lock can read.
fn report(env: &TokioEnv, began: Mono, lock: Option<&str>, reply: &Reply<Answer>) {
    let cause = match reply {
        Reply::Refused | Reply::Unknown | Reply::Done(Answer::TooFewCopies) => {
            env.error_since(began).unwrap_or_else(|| "no primary was found in time".to_owned())
        }
        Reply::Done(Answer::Error(text)) => text.to_string(),
        Reply::Done(Answer::Integer(0)) if lock.is_some() => {
            "the key is gone or has another owner".to_owned()
        }
        Reply::Done(_) => return,
    };
    tracing::warn!(lock, cause, "a server did not renew the lease");
}
