//! Reads and restores the data of a server, by asking the server itself.

use crate::Login;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::io;
use std::sync::Arc;

/// Private connections to one server.
pub trait Transport {
    /// Opens a connection and returns its number.
    fn connect(&mut self) -> io::Result<usize>;

    /// Sends bytes, which may be none, and returns at least one byte of the answer. Fails if the server
    /// stays silent or closes the connection.
    fn exchange(&mut self, connection: usize, bytes: &[u8]) -> io::Result<Vec<u8>>;

    /// Starts a second server with the data of this one, in which nothing expires, and connects to it. `None` if that is
    /// not possible.
    fn connect_to_copy(&mut self) -> io::Result<Option<usize>> {
        Ok(None)
    }
}

/// The columns of a row, by name.
pub type Row = BTreeMap<String, serde_json::Value>;

/// The things that the catalogue says about the names in a statement. The sessions of a database share them.
#[derive(Clone, Debug, Default)]
pub struct Definitions {
    /// The functions of the user, and those of the server that write, in lower case.
    pub(crate) functions: Arc<BTreeSet<String>>,
    /// The tables and views that each view reads.
    pub(crate) views: Arc<BTreeMap<String, Vec<String>>>,
}

/// The difference between a table or a key and its saved state. An update removes one row and adds one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The name of the table or the key, as in [`Statement::objects`](crate::Statement::objects). A table has a
    /// prefix only where two would have the same name otherwise. A key has no prefix.
    pub object: String,
    /// The index of the server. The caller of [`Contents::changes`] fills it in.
    #[serde(default)]
    pub server: usize,
    /// The name of the database, or its number in Redis. Empty for a change of the schema.
    #[serde(default)]
    pub database: String,
    /// Whether this is a key of Redis. Its whole value is one row.
    pub is_key: bool,
    /// Whether this is a key that has an expiry.
    pub expires: bool,
    pub added: Vec<Row>,
    pub removed: Vec<Row>,
    /// The columns that the server fills from a counter.
    pub generated: Vec<String>,
}

/// The data of one server. It keeps its connections open between calls.
pub trait Contents: Debug {
    /// Creates the user and the database if they are missing. A new database counts as saved while empty.
    fn admit(&mut self, server: &mut dyn Transport, login: &Login) -> io::Result<()>;

    /// Prepares the next request of this login. With `is_restricted`, row security applies to it, although
    /// [`Contents::admit`] has given its user all privileges.
    fn restrict(
        &mut self,
        _server: &mut dyn Transport,
        _login: &Login,
        _is_restricted: bool,
    ) -> io::Result<()> {
        Ok(())
    }

    /// Asks the catalogue about functions and views. `database` is empty if it is not known.
    fn definitions(&mut self, _server: &mut dyn Transport, _database: &str) -> io::Result<Definitions> {
        Ok(Definitions::default())
    }

    /// Remembers the data as they are now.
    fn save(&mut self, server: &mut dyn Transport) -> io::Result<()>;

    /// Returns the committed changes since the data were saved or restored, sorted by name.
    fn changes(&mut self, server: &mut dyn Transport) -> io::Result<Vec<Change>>;

    /// Returns a mark for each table, which changes with each committed write to it. It is much cheaper
    /// than [`Contents::changes`].
    fn versions(&mut self, server: &mut dyn Transport) -> io::Result<BTreeMap<String, String>>;

    /// Brings the saved data back while programs stay connected, with each counter for ids moved forward by its
    /// own multiple of `shift`, so that an id shows which counter has made it. Returns false if that is impossible, as after a change of the schema or of a setting.
    fn restore(&mut self, server: &mut dyn Transport, shift: u32) -> io::Result<bool>;

    /// Makes the present schema, and the present rows of these tables, part of the saved data. Returns false if that is
    /// impossible.
    fn keep_schema(&mut self, _server: &mut dyn Transport, _tables: &BTreeSet<String>) -> io::Result<bool> {
        Ok(true)
    }

    /// Makes each statement wait briefly before each of the first rows that it writes, so that two statements take
    /// turns. That cannot be undone, and is no change of the data. Returns false if the server cannot do it.
    fn slow_down_writes(&mut self, _server: &mut dyn Transport) -> io::Result<bool> {
        Ok(false)
    }

    /// Lets the server write its files, so that a copy of them has all committed data.
    fn flush(&mut self, _server: &mut dyn Transport) -> io::Result<()> {
        Ok(())
    }

    /// Forgets the connections and all that depends on them, because the server has restarted.
    fn reconnect(&mut self);
}
