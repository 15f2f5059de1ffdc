#!/bin/sh
# Builds the README's program with a Makefile, against the Quorate installation that pkg-config finds, and runs it.
#   make_and_run.sh FOLDER [VARIABLE=VALUE for make]...
set -eu
here=$(cd "$(dirname "$0")" && pwd)
folder=$1
shift
mkdir "$folder"
cp "$here/makefile/Makefile" "$here/component/observed.cpp" "$here/component/simulated.cpp" "$folder"
"$here/readme_program.sh" >"$folder/relay.cpp"
make -C "$folder" "$@"
"$folder/observed"
"$folder/simulated"
"$here/run_relays.sh" "$folder/relay"
