//! Hashes all that a PostgreSQL server keeps besides its data and the schema that is compared, such as settings and
//! privileges. Only a new server gets rid of a change in it.

use super::catalog::RELATIONS;
use super::client::Client;
use super::roles::COMMENT;
use crate::Transport;
use crate::rows::Rows;
use std::io;

/// Lists a query for each catalog. It leaves out those that temporary tables, statistics or a restore change, and those
/// that are read in another way.
const CATALOGS: &str = "
    SELECT format('SELECT (to_jsonb(t) - ''oid'')::text FROM pg_catalog.%I t WHERE %s', relname,
        CASE WHEN NOT relisshared AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = 'oid')
            THEN 'oid >= 16384' WHEN relname = 'pg_description' THEN 'objoid >= 16384' ELSE 'true' END)
    FROM pg_class c WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r'
        AND relname !~ ('^pg_(aggregate|attrdef|attribute|authid|class|constraint|database|depend|enum|index|inherits'
            '|init_privs|largeobject.*|namespace|policy|proc|rewrite|sequence|shdepend|statistic|statistic_ext_data'
            '|trigger|ts_config_map|type)$')";

/// The parts of these other catalogs that the schema leaves out, and the state outside of catalogs.
const OTHERS: &str = "
    SELECT ROW(datname, datdba, datacl, datconnlimit, datallowconn, datistemplate)::text FROM pg_database
    UNION ALL SELECT ROW(nspname, nspowner)::text FROM ns
    UNION ALL SELECT ROW(name, relowner, relacl, reloptions, relforcerowsecurity, relreplident)::text FROM rel
    UNION ALL SELECT ROW(proname, proowner, proacl)::text FROM pg_proc WHERE oid >= 16384
    UNION ALL SELECT ROW(typname, typowner, typacl)::text FROM pg_type t JOIN ns ON ns.oid = typnamespace
        WHERE t.oid >= 16384
    UNION ALL SELECT pg_read_file('postgresql.auto.conf')
    UNION ALL SELECT slot_name FROM pg_replication_slots";

/// Prepares [`read`] on a new connection.
pub fn prepare(client: Client, server: &mut dyn Transport) -> io::Result<()> {
    let catalogs: Vec<String> = client.query(server, CATALOGS)?.into_iter().flatten().flatten().collect();
    let sql = format!(
        "PREPARE settings AS {RELATIONS} SELECT sum(hashtextextended(line, 0)) FROM ({OTHERS}
            UNION ALL SELECT (to_jsonb(t) - 'oid' - CASE shobj_description(oid, 'pg_authid')
                WHEN '{COMMENT}' THEN 'rolsuper' ELSE '' END)::text FROM pg_authid t
            UNION ALL {}) lines(line)",
        catalogs.join(" UNION ALL ")
    );
    client.query(server, &sql).map(drop)
}

pub fn read(client: Client, server: &mut dyn Transport) -> io::Result<Rows> {
    client.query(server, "EXECUTE settings")
}
