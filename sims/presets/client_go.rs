//! `leaderelection` of Kubernetes' `client-go`.

use super::option::{FLAG, TIME, conflict};
use fencepost_model::{MappedSettings, OptionConflict, Preset, Settings, Span};

/// The time until the health check of HTTP/2 closes a silent connection: a ping after 30 s, and 15 s for its answer.
/// Source: `pkg/util/net/http.go` of apimachinery.
const SILENT_CONNECTION: Span = Span::from_secs(45);

pub(super) const PRESET: Preset = Preset {
    name: "client-go",
    about: "`leaderelection` of Kubernetes' `client-go`; by default a lease of 15 s, and a leader that stops after \
            10 s without a renewal",
    follows: "client-go 0.20 to 0.34: tools/leaderelection/leaderelection.go and resourcelock/interface.go \
              (github.com/kubernetes/client-go). Its maintainers say in the package comment that it does not \
              guarantee a single leader, and in kubernetes/kubernetes#71490 that `ReleaseOnCancel` \
              can give the lease up while work goes on. Two leaders were reported in #67651",
    options: options! {
        /// time without an update after which somebody else takes over
        "LeaseDuration" = Span::from_secs(15), TIME => "ttl = LeaseDuration, rounded down to whole seconds";
        /// how long the leader tries to renew the lease before it stops working
        "RenewDeadline" = Span::from_secs(10), TIME
            => "renew-deadline = RenewDeadline; command-timeout = RenewDeadline / 2, at least 1s";
        /// interval between two attempts to renew or to take the lease
        "RetryPeriod" = Span::from_secs(2), TIME => "renew = RetryPeriod";
        /// whether a leader that stops releases the lease
        "ReleaseOnCancel" = false, FLAG => "release = release-first = ReleaseOnCancel";
        /// whether this function or controller-runtime makes the lock; only they give its requests a time-out
        "NewFromKubeconfig" = false, FLAG
            => "false: acquire-timeout = 45s, after which HTTP/2 closes a silent connection";
        /// not an option of the library: whether `OnStoppedLeading` stops your work, instead of only logging
        "stops-leading" = true, FLAG => "loss-notice";
    },
    older_defaults: &[],
    convert,
    warnings,
    not_modelled: &[
        "a process keeps its identity from one election to the next; in the model, each acquire has a new one",
        "the API server between client and etcd, with its caches and priorities",
        "without `NewFromKubeconfig`, one renewal can wait for all of `RenewDeadline`; the model asks again after half",
        Preset::MAY_HIDE_HARM,
        "the library only cancels a context; with `stops-leading`, the model stops your work at once",
    ],
};

/// The lease that rivals count. The library stores it in `LeaseDurationSeconds`.
fn stored_lease(options: &Settings) -> Span {
    Span::from_secs(options.span("LeaseDuration").as_millis() / 1_000)
}

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let [lease, deadline, retry] =
        ["LeaseDuration", "RenewDeadline", "RetryPeriod"].map(|option| options.span(option));
    if retry < Span::from_millis(1) {
        return Err(conflict("RetryPeriod", "it must be greater than zero", "write a time such as \"2s\""));
    }
    if deadline <= retry + Span(retry.0 / 5) {
        let why = "it must be greater than 1.2 times `RetryPeriod`, as the library demands";
        return Err(conflict("RenewDeadline", why, "raise it, or lower `RetryPeriod`"));
    }
    if lease <= deadline {
        let why = "it must be greater than `RenewDeadline`, as the library demands";
        return Err(conflict("LeaseDuration", why, "raise it, or lower `RenewDeadline`"));
    }
    let timeout = Span(deadline.0 / 2).clamp(Span::from_secs(1), Span::from_secs(3600));
    let mut settings = vec![
        ("ttl", stored_lease(options).max(Span::from_millis(1)).into()),
        ("renew-deadline", deadline.into()),
        ("renew", retry.into()),
        ("command-timeout", timeout.into()),
        ("loss-notice", options.flag("stops-leading").into()),
        ("release-first", options.flag("ReleaseOnCancel").into()),
        ("release", options.flag("ReleaseOnCancel").into()),
    ];
    if !options.flag("NewFromKubeconfig") {
        settings.push(("acquire-timeout", SILENT_CONNECTION.into()));
    }
    Ok(MappedSettings { lock: "kubernetes", settings })
}

fn warnings(options: &Settings) -> Vec<String> {
    let [deadline, retry] = ["RenewDeadline", "RetryPeriod"].map(|option| options.span(option));
    let lease = stored_lease(options);
    let mut warnings = vec![
        "your work has to stop when the lease is lost: end the process in `OnStoppedLeading`, as controller-runtime does"
            .to_owned(),
    ];
    if !options.flag("NewFromKubeconfig") {
        warnings.push(
            "an acquire has no time-out, so a late answer makes a second leader: create the lock with `NewFromKubeconfig`"
                .to_owned(),
        );
    }
    if options.flag("ReleaseOnCancel") {
        warnings.push("with `ReleaseOnCancel`, a leader that is cut off tries to release the lease before it stops your work".to_owned());
    }
    if lease != options.span("LeaseDuration") {
        warnings.push(format!(
            "the library stores `LeaseDuration` in whole seconds, so others take over after {lease}"
        ));
    }
    if deadline + retry >= lease {
        warnings.push(format!(
            "a leader that is cut off stops {} after its last renewal, and others take over after {lease}: keep \
             `LeaseDuration` longer than `RenewDeadline` and `RetryPeriod` together",
            deadline + retry
        ));
    }
    warnings
}
