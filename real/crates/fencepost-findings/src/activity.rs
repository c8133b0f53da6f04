//! The things that `fencepost try` spends its time on.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// A stage of a test. If several go on at once, the first in this list counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Activity {
    Before,
    Start,
    Servers,
    Session,
    Runs,
}

impl Activity {
    pub const fn words(self) -> &'static str {
        match self {
            Activity::Before => "running `--before`",
            Activity::Start => "starting the service",
            Activity::Servers => "starting the servers",
            Activity::Session => "running the session",
            Activity::Runs => "running the work",
        }
    }
}

/// The activities of all testbeds of a test.
#[derive(Clone, Debug, Default)]
pub struct Activities(Arc<Mutex<Vec<Activity>>>);

/// Ends its activity when it is dropped.
#[derive(Debug)]
pub struct Ongoing(Activities, Activity);

impl Activities {
    #[must_use]
    pub fn begin(&self, activity: Activity) -> Ongoing {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(activity);
        Ongoing(self.clone(), activity)
    }

    pub fn current(&self) -> Activity {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).iter().copied().min().unwrap_or(Activity::Runs)
    }
}

impl Drop for Ongoing {
    fn drop(&mut self) {
        let mut all = self.0.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(index) = all.iter().position(|it| *it == self.1) {
            all.remove(index);
        }
    }
}

/// Says where the time went, the most first.
pub fn time_spent(times: &BTreeMap<Activity, Duration>) -> String {
    let mut times = Vec::from_iter(times.iter().filter(|(_, time)| time.as_millis() >= 50));
    times.sort_by_key(|(_, time)| std::cmp::Reverse(**time));
    let parts =
        times.iter().map(|(activity, time)| format!("{:.1} s {}", time.as_secs_f64(), activity.words()));
    Vec::from_iter(parts).join(", ")
}
