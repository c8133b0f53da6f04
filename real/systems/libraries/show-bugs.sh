#!/bin/sh
# Shows the bugs of one library without fencepost, and the ways round them. Fails if a result is unexpected.
set -e
cd "$(dirname "$0")"
folder=$(mktemp -d) server=
trap '[ -z "$server" ] || kill "$server"; wait; rm -rf "$folder"' EXIT
trap 'exit 130' INT TERM

# Starts a server in the temporary folder, and waits for its Unix socket. etcd wants a port in the name.
socket=$folder/localhost:0
start() {
    (cd "$folder" && exec "$@" > log 2>&1) &
    server=$!
    until [ -S "$socket" ]; do
        kill -0 "$server" 2> /dev/null || { server= && cat "$folder/log" >&2 && exit 1; }
        sleep 0.1
    done
}

with_redis() {
    start redis-server --port 0 --unixsocket "$socket" --save ''
    "$@" "$socket"
}

case $1 in
    redsync | rueidislock) with_redis go -C ../go run "./bugs/$1" ;;
    pottery | python-redis-lock)
        sh ../python/install.sh python
        with_redis env PYTHONPATH=../python python/.venv/bin/python "python/$(echo "${1#python-}" | tr - _)_bugs.py"
        ;;
    redis-semaphore)
        sh build.sh node
        with_redis node node/redis-semaphore-bugs.js
        ;;
    etcd-mutex)
        start etcd --listen-client-urls unix://localhost:0 --advertise-client-urls unix://localhost:0 \
            --listen-peer-urls unix://localhost:1
        go -C ../go run ./bugs/etcd-mutex "$socket"
        ;;
    kazoo)
        sh ../python/install.sh
        ../python/.venv/bin/python ../python/kazoo_bugs.py "$folder"
        ;;
    *)
        echo "usage: $0 LIBRARY, with a name from reports/new-bugs/index.html" >&2
        exit 2
        ;;
esac
