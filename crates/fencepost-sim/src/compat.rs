//! The names that methods and variants had in release db900f8. `fencepost::compat` has the old names of types and functions.

#![allow(non_upper_case_globals, reason = "they stand in for renamed enum variants")]

use crate::{
    DedicatedConnection, FaultPlaceListing, Heartbeat, ReplyTo, Runtime, ServerContext, SimEnv, Topology,
};
use fencepost_model::{LogChange, Plan, ProcessId, RowChange};
use std::sync::Arc;

impl SimEnv {
    #[deprecated = "use `dedicated_connection`"]
    pub fn line(&self, server: ProcessId) -> DedicatedConnection {
        self.dedicated_connection(server)
    }
}

impl Runtime {
    #[deprecated = "use `is_available`"]
    pub const fn is_here(self) -> bool {
        self.is_available()
    }
}

impl FaultPlaceListing {
    #[deprecated = "use `Off`"]
    pub const Untold: Self = Self::Off;
}

impl Heartbeat {
    #[deprecated = "use `current_call`"]
    pub fn turn(&self) -> Option<u64> {
        self.current_call()
    }

    #[deprecated = "use `attach_to_this_thread`"]
    pub fn follow_this_thread(&'static self) {
        self.attach_to_this_thread()
    }
}

impl<'a> ServerContext<'a> {
    #[deprecated = "use `reply_without_effect`"]
    pub fn deny<A: Clone + 'static>(&mut self, to: &ReplyTo, answer: A) {
        self.reply_without_effect(to, answer)
    }

    #[deprecated = "use `report_row`"]
    pub fn row(&mut self, key: &Arc<str>, change: RowChange) {
        self.report_row(key, change)
    }

    #[deprecated = "use `report_log_change`"]
    pub fn log(&mut self, change: LogChange) {
        self.report_log_change(change)
    }

    #[deprecated = "use `report_replica_row`"]
    pub fn copied(&mut self, key: &Arc<str>, change: RowChange) {
        self.report_replica_row(key, change)
    }

    #[deprecated = "use `report_up`"]
    pub fn up(&mut self, lost_rows: bool) {
        self.report_up(lost_rows)
    }
}

impl Topology {
    #[deprecated = "use `fits`"]
    pub fn is_of(&self, plan: &Plan) -> bool {
        self.fits(plan)
    }
}
