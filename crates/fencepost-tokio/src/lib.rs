//! Runs the locks that fencepost simulates in a tokio program, on real Redis servers.
//!
//! ```no_run
//! use fencepost_tokio::model::Span;
//! use fencepost_tokio::{LockSetup, redis::RedisSettings};
//! use std::time::Duration;
//!
//! # async fn ship_orders(_: Option<u64>) {}
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let settings = RedisSettings { fencing: true, renew: Some(Span::from_secs(3)), ..Default::default() };
//! let locks = LockSetup::redis("redis://127.0.0.1:6379", settings)?.spawn()?;
//!
//! let guard = locks.acquire("orders", Duration::from_secs(5)).await?;
//! tokio::select! {
//!     biased;
//!     why = guard.lost() => return Err(why.into()),
//!     () = ship_orders(guard.token()) => {}
//! }
//! guard.release().await;
//! # Ok(())
//! # }
//! ```
//!
//! A lock is written for one thread, so its futures are not `Send`. They all run inside one task, and [`Locks`]
//! and [`LockGuard`] send their calls to it.

#![forbid(unsafe_code)]

mod error;
mod guard;
mod locks;
#[cfg(test)]
mod outage_tests;
mod port;
mod runtime;
mod service;
mod settings;
mod setup;

pub use error::{AcquireError, LockLost, SetupError};
pub use guard::LockGuard;
pub use locks::Locks;
pub use port::{Sentinels, TokioFailoverKeyValue, TokioKeyValue, TokioSubscription};
pub use runtime::{TokioEnv, TokioTask};
pub use setup::LockSetup;

// These have the same paths as in the crate `fencepost`, so that a lock compiles with either.
pub use fencepost_catalogue::{redis, redis_failover, redlock, stores};
pub use fencepost_lock as lock;
pub use fencepost_model as model;
