#!/bin/sh
# The commands of a PostgreSQL primary and its standby. The arguments are one of the functions, the server's folder, and the
# host of the other server.

# Debian keeps the programs outside PATH.
command -v initdb > /dev/null || for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
export PGDATA="$2/data" PGUSER=postgres PGHOST=localhost PGCONNECT_TIMEOUT=2
other=$3

prepare_primary() {
    initdb --no-sync --no-locale --wal-segsize 1 -A trust -U postgres || exit
    printf 'host %s all all trust\n' all replication >> "$PGDATA/pg_hba.conf"
    printf '%s\n' "listen_addresses = '0.0.0.0'" "unix_socket_directories = ''" "shared_buffers = 4MB" "autovacuum = off" \
        "jit = off" "wal_keep_size = 8MB" "wal_receiver_timeout = 1s" "wal_retrieve_retry_interval = 1s" \
        "recovery_init_sync_method = syncfs" >> "$PGDATA/postgresql.conf"
    # The standby takes its copy meanwhile.
    pg_ctl start -l "$PGDATA/../prepare.log" && sleep 3 && pg_ctl stop
}

prepare_standby() {
    until pg_isready -h "$other"; do sleep 1; done
    pg_basebackup -h "$other" -D "$PGDATA" --checkpoint fast --no-sync --write-recovery-conf
}

# A primary that finds its standby promoted takes no more writes. Nothing stops one that is only cut off.
primary() {
    if [ "$(psql -XAtc 'SELECT pg_is_in_recovery()' -h "$other" 2> /dev/null)" = f ]; then
        touch "$PGDATA/standby.signal"
    fi
    serve
}

# The standby promotes itself once it has been without its primary for 2 s.
standby() {
    until sleep 0.5 && psql -Xqc "DO \$\$
        DECLARE misses int := 0;
        BEGIN
            WHILE pg_is_in_recovery() LOOP
                misses := CASE (SELECT status FROM pg_stat_wal_receiver) WHEN 'streaming' THEN 0 ELSE misses + 1 END;
                IF misses > 4 THEN PERFORM pg_promote(); END IF;
                PERFORM pg_sleep(0.5);
            END LOOP;
        END \$\$"; do :; done &
    serve
}

serve() {
    # A power cut can leave this file empty, and no earlier process survives a crash.
    rm -f "$PGDATA/postmaster.pid"
    exec postgres
}

"$1"
