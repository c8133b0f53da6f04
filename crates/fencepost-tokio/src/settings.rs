//! Refuses settings that no scenario accepts, or that only simulated servers can obey.

use crate::SetupError;
use fencepost_catalogue::EnabledDefects;
use fencepost_catalogue::redis::{RedisDefect, RedisSettings};
use fencepost_catalogue::redis_failover::{FailoverSettings, ReplicaSettings};
use fencepost_catalogue::redlock::{RedlockDefect, RedlockSettings};
use fencepost_model::{DefectSpec, SettingSpec, SettingValue, Span};

pub(crate) fn check_redis(settings: &RedisSettings) -> Result<(), SetupError> {
    check_defects(RedisDefect::SPECS, settings.defects)?;
    check_ranges(RedisSettings::SPECS, settings.values())?;
    check_times(settings.validity(), settings.renew, settings.retry_min, settings.retry_max)?;
    check_care(settings.reuse_value, settings.late_grant, settings.owner_check)?;
    refuse_if(settings.max_hold == Some(Span::ZERO), "`max_hold` is zero; for no limit, write `None`")?;
    refuse_if(settings.reentrant, "`reentrant` is available only in the simulator; share the guard instead")
}

pub(crate) fn check_failover(settings: &FailoverSettings) -> Result<(), SetupError> {
    check_redis(&settings.redis)?;
    check_ranges(ReplicaSettings::SPECS, settings.replicas.values())?;
    refuse_if(!settings.replicas.wait_if_alone, "`wait_if_alone` can be turned off only in the simulator")?;
    refuse_if(settings.replicas.fence_epoch, "`fence_epoch` is not available: a real Redis has no epochs")
}

pub(crate) fn check_redlock(settings: &RedlockSettings) -> Result<(), SetupError> {
    check_defects(RedlockDefect::SPECS, settings.defects)?;
    check_ranges(RedlockSettings::SPECS, settings.values())?;
    check_times(settings.validity(), settings.renew, settings.retry_min, settings.retry_max)?;
    check_care(settings.reuse_value, settings.late_grant, settings.owner_check)?;
    refuse_if(settings.replicas > 0, "`replicas` of Redlock's nodes are available only in the simulator")
}

/// Refuses the settings that imitate careless clients.
fn check_care(reuse_value: bool, late_grant: bool, owner_check: bool) -> Result<(), SetupError> {
    let careless =
        [(reuse_value, "reuse_value"), (late_grant, "late_grant"), (!owner_check, "owner_check: false")];
    careless.into_iter().try_for_each(|(is_set, name)| {
        refuse_if(
            is_set,
            &format!("`{name}` is available only in the simulator, because it can give two holders"),
        )
    })
}

fn check_defects(specs: &[DefectSpec], defects: EnabledDefects) -> Result<(), SetupError> {
    let Some(place) = (0..specs.len()).find(|place| defects.contains(*place)) else { return Ok(()) };
    let name = specs[place].name;
    Err(SetupError(format!("`defects`: the planted bug `{name}` is available only in the simulator")))
}

fn check_ranges(specs: &[SettingSpec], values: Vec<SettingValue>) -> Result<(), SetupError> {
    specs.iter().zip(values).try_for_each(|(spec, value)| {
        spec.kind.check(&value).map_err(|why| SetupError(format!("`{}`: {why}", spec.name.replace('-', "_"))))
    })
}

fn check_times(
    validity: Span,
    renew: Option<Span>,
    retry_min: Span,
    retry_max: Span,
) -> Result<(), SetupError> {
    refuse_if(validity == Span::ZERO, "the safety margins leave nothing of `ttl`")?;
    refuse_if(renew == Some(Span::ZERO), "`renew` is zero; for no renewal, write `None`")?;
    refuse_if(retry_min > retry_max, "`retry_min` is longer than `retry_max`")
}

fn refuse_if(is_wrong: bool, why: &str) -> Result<(), SetupError> {
    if is_wrong { Err(SetupError(why.to_owned())) } else { Ok(()) }
}
