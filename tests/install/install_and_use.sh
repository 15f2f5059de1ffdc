#!/bin/sh
# Installs BUILD_DIR into a temporary prefix, then builds and runs programs and a plugin against it, with CMake and
# make.
#   install_and_use.sh BUILD_DIR
set -eu
build=$1
here=$(cd "$(dirname "$0")" && pwd)
room=$(mktemp -d)
trap 'rm -rf "$room"' EXIT
cmake --install "$build" --prefix "$room/prefix" >"$room/install.log" || { cat "$room/install.log"; exit 1; }
cmake -S "$here/component" -B "$room/build" -G Ninja -DCMAKE_PREFIX_PATH="$room/prefix" -DCMAKE_BUILD_TYPE=Release
cmake --build "$room/build"
"$room/build/component"
"$room/build/observed"
"$room/build/simulated"
if [ -e "$room/build/on_an_ensemble" ]; then "$room/build/on_an_ensemble"; fi
"$room/build/host" "$room/build/libplugin.so"
"$room/prefix/bin/quorate" --version
"$room/prefix/bin/quorate" bench --list | grep ordered-commit
found=$(dirname "$(find "$room/prefix" -name quorate.pc)")
PKG_CONFIG_PATH=$found "$here/make_and_run.sh" "$room/make"
[ "${QUORATE_BUILD_C:-1}" = 0 ] || "$here/use_from_c.sh" "$room/prefix" "$room/c"

# If libzmq is missing, find_package(quorate QUIET) must not fail the project's configuration.
mkdir "$room/packages"
for folder in $(pkg-config --variable pc_path pkg-config | tr : ' '); do
    for package in "$folder"/*.pc; do
        case $package in */libzmq.pc | *'*'*) ;; *) ln -sf "$package" "$room/packages/" ;; esac
    done
done
PKG_CONFIG_LIBDIR="$room/packages" cmake -S "$here/optional" -B "$room/optional" -G Ninja \
    -DCMAKE_PREFIX_PATH="$room/prefix" | tee "$room/optional.log"
grep -q 'without quorate: quorate needs libzmq' "$room/optional.log"
