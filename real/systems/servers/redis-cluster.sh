#!/bin/sh
# The commands of Redis Cluster. The first argument names one of the functions, which run in the folder that the second names.
# All locks are in slot 0, which the first primary has.

serve() {
    exec redis-server --protected-mode no --save '' --repl-diskless-sync-delay 0 \
        --cluster-enabled yes --cluster-node-timeout 1000 --cluster-require-full-coverage no "$@"
}

# Leaves a `nodes.conf` with the whole cluster. The arguments are this server's host and those of the three primaries.
prepare() {
    serve --loglevel warning &
    sleep 1
    case $1 in
        "$2") redis-cli --cluster create "$2:6379" "$3:6379" "$4:6379" --cluster-yes ;;
        "$3" | "$4") ;;
        *) sleep 3 && redis-cli cluster meet "$2" 6379 && sleep 1 && redis-cli -e cluster replicate "$(id_of "$2")" ;;
    esac > prepare.log 2>&1 &
    sleep 6
    wait $! || { cat prepare.log; exit 1; }
    redis-cli cluster saveconfig && redis-cli shutdown nosave && wait
}

# Moves slot 0 back and forth between two hosts, and completes a move that a fault has interrupted.
reshard() {
    while sleep 1; do
        if redis-cli --cluster reshard "$1:6379" --cluster-from "$(id_of "$1")" --cluster-to "$(id_of "$2")" \
            --cluster-slots 1 --cluster-yes > reshard.log 2>&1; then
            grep '^Moving slot' reshard.log
        else
            redis-cli --cluster fix "$1:6379" --cluster-yes > reshard.log 2>&1
        fi
        set -- "$2" "$1"
    done
}

id_of() {
    redis-cli -h "$1" cluster myid
}

action=$1
cd "$2" && shift 2 && "$action" "$@"
