//! MariaDB, with the defaults of MySQL.

use super::row::{Ready, Row, Start, USUAL, copy_template, words};
use crate::scratch;
use fencepost_findings::facts::Store;
use fencepost_findings::obstacles::Failure;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;

pub const ROW: Row = Row {
    name: "MariaDB",
    option: "mysql",
    port: 3306,
    store: Store::Mysql,
    files: &["mariadbd"],
    package: Some("mariadb-server"),
    command,
    ready: Ready::Prints("ready for connections"),
    has_real_counter: true,
    ..USUAL
};

const MARIADB: &str = "--user=root --bind-address=127.0.0.1 --socket=socket --skip-name-resolve --skip-ssl";
const MARIADB_STORAGE: &str = "--innodb-buffer-pool-size=16M --innodb-log-file-size=4M --innodb-use-native-aio=0 \
    --innodb-flush-method=nosync --innodb-stats-persistent=0 --debug-no-sync";
/// The defaults of MySQL 8. `ONLY_FULL_GROUP_BY` is left out, because with it MariaDB refuses queries that MySQL accepts.
const AS_MYSQL: &str = "--character-set-server=utf8mb4 --explicit-defaults-for-timestamp=ON --event-scheduler=ON \
    --innodb-autoinc-lock-mode=2 --lock-wait-timeout=31536000 --max-allowed-packet=64M \
    --sql-mode=STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION";
/// Lets a transaction write a row that has changed since its snapshot, as in MySQL. Older versions lack the setting.
const MARIADB_START: &str =
    "SET @statement = (SELECT IF(COUNT(*), 'SET GLOBAL innodb_snapshot_isolation = OFF', 'DO 0') \
    FROM information_schema.global_variables WHERE variable_name = 'innodb_snapshot_isolation');
EXECUTE IMMEDIATE @statement;
";

fn command(start: &Start<'_>) -> io::Result<Vec<String>> {
    static TEMPLATE: Mutex<Option<PathBuf>> = Mutex::new(None);
    std::fs::write(start.folder.join("start.sql"), MARIADB_START)?;
    copy_template(&TEMPLATE, system_tables, start)?;
    // A server that starts deletes the temporary files of all others in its `tmpdir`.
    let paths = [("datadir", "data"), ("tmpdir", "."), ("init-file", "start.sql")];
    let paths = paths.map(|(option, name)| format!("--{option}={}", start.folder.join(name).display()));
    let options = format!("--port={} {MARIADB} {MARIADB_STORAGE} {AS_MYSQL}", start.port);
    Ok(start.with("--no-defaults").into_iter().chain(paths).chain(words(&options)).collect())
}

fn system_tables(server: &Path) -> io::Result<PathBuf> {
    const INSTALL: &str = "mariadb-install-db";
    let folder = scratch::folder()?.keep();
    let nearby = [".", "../bin", "../scripts"].map(|it| server.with_file_name(it).join(INSTALL));
    let mut command = Command::new(nearby.into_iter().find(|it| it.is_file()).unwrap_or(INSTALL.into()));
    command.arg("--no-defaults").arg(format!("--datadir={}", folder.join("data").display()));
    command.args("--auth-root-authentication-method=normal --skip-test-db".split(' '));
    command.arg("--skip-name-resolve").args(MARIADB_STORAGE.split_whitespace()).env("TMPDIR", &folder);
    let output = command.current_dir(&folder).output();
    scratch::stdout_of(&output.map_err(|error| Failure::DidNotStart(INSTALL, Some(error.to_string())))?)?;
    // The views of `sys` need the performance schema, which is off, and they slow down each reading of the schema.
    let _ = std::fs::remove_dir_all(folder.join("data/sys"));
    std::fs::create_dir(folder.join("data/test"))?;
    Ok(folder.join("data"))
}
