# Installs the libraries of the Python clients, unless they are there.
set -e
cd "$(dirname "$0")"
.venv/bin/python -c 'import kazoo, redis' 2> /dev/null && exit
python3 -m venv --clear .venv
.venv/bin/pip install --quiet -r requirements.txt
