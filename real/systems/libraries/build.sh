#!/bin/sh
# Builds the adapters in the folder `node` or `java`, unless their inputs are unchanged.
set -e
cd "$(dirname "$0")/$1"
case $1 in
    node)
        stamp=node_modules/.built-from inputs=$(cksum package-lock.json)
        set -- npm ci --no-audit --no-fund
        ;;
    java)
        stamp=target/.built-from inputs=$(cksum pom.xml src/*)
        set -- mvn --batch-mode --quiet compile dependency:copy-dependencies
        ;;
    *) exit 2 ;;
esac
[ "$(cat "$stamp" 2> /dev/null)" = "$inputs" ] && exit
rm -rf "$(dirname "$stamp")"
"$@"
echo "$inputs" > "$stamp"
