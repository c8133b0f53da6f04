//! Creates the users that programs name, and lets row security apply to them.
//!
//! Migrations need a superuser, but a superuser ignores row security. So in a database that uses it, such a user is a
//! superuser only for the requests that need that.

use super::client::{Client, identifier, literal};
use crate::rows::fields;
use crate::{Request, Transport};
use std::collections::BTreeMap;
use std::io;

/// The comment by which these users are known in a copy of the server's files.
pub const COMMENT: &str = "created by fencepost";
/// The roles that give as much as possible of what a superuser may do, apart from ignoring row security.
const GRANTED: &str = "pg_read_all_data, pg_write_all_data, pg_monitor, pg_signal_backend, pg_read_server_files, \
    pg_write_server_files, pg_execute_server_program";
/// The first words of the statements that define or maintain something.
const DEFINING: &str = "alter comment create do drop grant import reassign refresh revoke security truncate";
/// Whether a table has row security, and whether an open transaction may still change that.
const ROW_SECURITY: &str = "SELECT EXISTS (SELECT FROM pg_class WHERE relrowsecurity),
    EXISTS (SELECT FROM pg_stat_activity WHERE backend_xid IS NOT NULL)";

/// Whether the request changes the schema, or the role of its session.
pub fn needs_privileges(request: &Request) -> bool {
    let Some(statement) = &request.statement else {
        let text = String::from_utf8_lossy(&request.bytes).to_lowercase();
        return ["set role", "set local role", "set session role", "session authorization"]
            .iter()
            .any(|it| text.contains(it));
    };
    let mut first_words = statement.name.split("; ").filter_map(|part| part.split(' ').next());
    first_words.any(|first| DEFINING.split(' ').any(|word| word == first))
}

pub fn create(admin: Client, server: &mut dyn Transport, user: &str) -> io::Result<()> {
    let name = identifier(user);
    let sql = format!(
        "CREATE ROLE {name} SUPERUSER LOGIN CREATEDB CREATEROLE REPLICATION IN ROLE {GRANTED};
        COMMENT ON ROLE {name} IS '{COMMENT}'"
    );
    admin.query(server, &sql).map(drop)
}

#[derive(Debug, Default)]
pub struct Roles {
    /// Whether each user is a superuser now; `None` for a user whose privileges the programs have chosen.
    is_superuser: BTreeMap<String, Option<bool>>,
    /// Whether each database has row security, as far as that is known.
    has_row_security: BTreeMap<String, bool>,
}

impl Roles {
    /// Whether a table has row security. `client` is connected to this database.
    pub fn has_row_security(
        &mut self,
        client: Client,
        server: &mut dyn Transport,
        database: &str,
    ) -> io::Result<bool> {
        if let Some(known) = self.has_row_security.get(database) {
            return Ok(*known);
        }
        let [has, may_change] = fields(client.query(server, ROW_SECURITY)?.concat()).map(|it| it == "t");
        self.has_row_security.extend((!may_change).then(|| (database.to_owned(), has)));
        Ok(has)
    }

    /// Forgets which databases have row security, because the schema may change.
    pub fn forget_schema(&mut self) {
        self.has_row_security.clear();
    }

    /// Gives or takes the privileges of a superuser, if [`create`] has made this user.
    pub fn set_superuser(
        &mut self,
        admin: Client,
        server: &mut dyn Transport,
        user: &str,
        wanted: bool,
    ) -> io::Result<()> {
        if !wanted && !self.is_superuser.contains_key(user) {
            let sql = format!(
                "SELECT FROM pg_authid WHERE rolname = {}::name AND rolsuper
                    AND shobj_description(oid, 'pg_authid') = '{COMMENT}'",
                literal(user)
            );
            let is_ours = !admin.query(server, &sql)?.is_empty();
            self.is_superuser.insert(user.to_owned(), is_ours.then_some(true));
        }
        if let Some(Some(current)) = self.is_superuser.get_mut(user).filter(|it| **it == Some(!wanted)) {
            let prefix = if wanted { "" } else { "NO" };
            admin.query(server, &format!("ALTER ROLE {} {prefix}SUPERUSER", identifier(user)))?;
            *current = wanted;
        }
        Ok(())
    }
}
