//! The settings of the locks that are rows of a table.

use super::defects::SqlTableDefect;
use crate::data_sheet::declare::{DRIFT, LEASE, PART_OF_LEASE, TIMEOUT};
use crate::data_sheet::unused::Unused;
use crate::redis::{FailedRenewal, RedisSettings};
use crate::stores::sql::SqlSettings;
use fencepost_model::{Plan, Settings, Span, UnusedValue};

words! {
    /// The wall clock by which the expiry is written and compared.
    pub enum ExpiryClock {
        /// the server's `now()`
        Server = "server",
        /// that of the client which sends the statement
        Client = "client",
    }
}

settings! {
    /// The settings of the client.
    pub struct SqlTableSettings with SqlTableDefect {
        /// length of the lease: time from an acquire or an extension until others may take the row
        ttl: Span = Span::from_secs(10), LEASE;
        /// shortest time for which the row stays taken, even if the work ends sooner; `0s` for none
        min_hold: Option<Span> = None, PART_OF_LEASE;
        /// the clock by which the expiry is written and compared
        clock: ExpiryClock = ExpiryClock::Server;
        /// difference between the clocks of clients that the lock allows for, if they decide the expiry
        skew_allowance: Span = Span::ZERO, PART_OF_LEASE;
        /// whether the owner is told when its lease ends; most libraries do not tell it
        deadline: bool = true;
        /// safety margin: how long before the end of the lease the owner has to stop
        reserve: Span = Span::ZERO, PART_OF_LEASE;
        /// clock drift between owner and store that the deadline allows for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// whether each acquire increments a column, whose value is the fencing token
        fencing: bool = false;
        /// whether a release deletes the row instead of clearing it; ignored with `fencing`
        delete_row: bool = false;
        /// whether a release writes the holder's own time as the expiry, so that slower clocks still find the row taken
        release_writes_time: bool = false;
        /// interval at which the lease is renewed in the background; `0s` for no renewal
        renew: Option<Span> = None, PART_OF_LEASE;
        /// whether renewal goes on after an error; if not, it ends, and the owner is not told
        renew_after_error: bool = true;
        /// whether renewal ends once the client's wall clock is past the expiry
        renew_checks_clock: bool = false;
        /// whether the owner is told when its lease was lost or could not be renewed
        loss_notice: bool = true;
        /// time-out of a statement; after it, nobody knows whether it was committed
        command_timeout: Span = Span::from_millis(500), TIMEOUT;
        /// whether the row is freed in the background after an acquire or a release without an answer
        clean_up: bool = true;
        /// shortest pause between two attempts to get the lock
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts to get the lock
        retry_max: Span = Span::from_millis(60), TIMEOUT;
    }
}

/// All settings of a SQL table lock: those of its clients and those of the database server.
#[derive(Clone)]
pub(super) struct Setup {
    pub client: SqlTableSettings,
    pub server: SqlSettings,
    /// Equivalent settings for the Redis lock, whose code for deadlines and claims is reused.
    pub lease: RedisSettings,
}

impl Setup {
    pub fn of(settings: &Settings) -> Setup {
        settings.parse_cached(|settings| {
            let mut client = SqlTableSettings::of(settings);
            let mut lease = RedisSettings::of(settings);
            lease.expiry = settings.get("ttl").is_some();
            lease.deadline &= lease.expiry;
            lease.loss_notice &= client.renew_after_error && client.renew.is_some();
            if !client.renew_after_error {
                lease.failed_renewal = FailedRenewal::Stop;
            }
            if client.clock == ExpiryClock::Client {
                lease.ttl = client.ttl.saturating_sub(client.skew_allowance);
            }
            client.delete_row = !lease.expiry || client.delete_row && !client.fencing;
            client.release_writes_time &= client.clock == ExpiryClock::Client && !client.delete_row;
            Setup { client, lease, server: SqlSettings::of(settings) }
        })
    }

    pub fn of_plan(plan: &Plan) -> Setup {
        let mut setup = Setup::of(&plan.variant.settings);
        setup.client = setup.client.with(SqlTableDefect::switches(&plan.variant.defects));
        if setup.client.has(SqlTableDefect::WallClockExpiry) {
            setup.client.clock = ExpiryClock::Client;
        }
        setup
    }
}

/// The settings that the lock ignores or replaces.
pub(super) fn unused(settings: &Settings) -> Vec<UnusedValue> {
    let (client, server) = (SqlTableSettings::of(settings), SqlSettings::of(settings));
    let keeps_row = "with `fencing`, a release keeps the row, because it holds the token; remove one of them";
    server
        .add_unused(Unused::of(settings))
        .idle_without_renewal(settings, &["renew-after-error", "renew-checks-clock", "loss-notice"])
        .idle(!client.renew_after_error, &["loss-notice"], "renewal stops without telling the owner")
        .idle(
            client.clock == ExpiryClock::Server,
            &["skew-allowance", "release-writes-time"],
            "the server's clock decides the expiry",
        )
        .idle(client.delete_row && !client.fencing, &["release-writes-time"], "a release deletes the row")
        .idle(true, &["pooler"], "each statement is a transaction of its own")
        .idle(
            settings.get("ttl").is_none(),
            &["dialect", "isolation"],
            "a second `INSERT` of the key is refused in any case",
        )
        .replaced(client.delete_row && client.fencing, "delete-row", keeps_row)
        .list()
}
