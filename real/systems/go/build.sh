#!/bin/sh
# Builds one of the Go clients into the folder bin. A workspace or a repository around this folder has no effect.
cd "$(dirname "$0")" && GOWORK=off exec go build -buildvcs=false -o bin/ "./cmd/$1"
