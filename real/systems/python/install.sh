#!/bin/sh
# Installs the requirements of this folder, or of the one in the argument, unless they are there.
set -e
cd "${1:-$(dirname "$0")}"
[ -x .venv/bin/python ] && cmp -s requirements.txt .venv/requirements.txt && exit
python3 -m venv --clear .venv
.venv/bin/pip install --quiet -r requirements.txt
cp requirements.txt .venv
