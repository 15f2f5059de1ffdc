#!/bin/sh
# Installs the Python package by pip in a new virtual environment, without a network, uses it there and removes it.
#   pip.sh PYTHON SOURCE_DIR [BUILD_DIR]      without BUILD_DIR it builds the library once more
set -eu
here=$(cd "$(dirname "$0")" && pwd)
room=$(mktemp -d)
trap 'rm -rf "$room"' EXIT
export PYTHONDONTWRITEBYTECODE=1
"$1" -m venv "$room"
"$room/bin/pip" install --no-index --no-cache-dir ${3:+--config-settings "build-dir=$3"} "$2"
"$room/bin/python" "$here/component.py" "$room"
"$room/bin/pip" uninstall --yes quorate
[ -z "$(find "$room" -iname '*quorate*')" ] || { echo "left behind:"; find "$room" -iname '*quorate*'; exit 1; }
