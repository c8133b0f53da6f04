//! Reads what a user's project gives to `fencepost try`: curl commands, HAR files, Compose files and manifests.
//! It also finds the secrets in them and in the environment. Nothing here starts a program or prints.

pub mod project_files;
pub mod proposal;
pub mod request;
pub mod secrets;
