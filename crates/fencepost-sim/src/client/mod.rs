//! The environment through which client code reaches the world.

mod dedicated_connection;
mod env;
mod observed;
mod recovery;
mod request;

pub use dedicated_connection::DedicatedConnection;
pub(crate) use env::{Shared, Task};
pub use env::{SimEnv, SimTask};
pub use observed::label_of;
pub(crate) use recovery::recover;
