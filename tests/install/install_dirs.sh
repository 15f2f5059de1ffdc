#!/bin/bash
# Checks that the package files follow CMAKE_INSTALL_LIBDIR and CMAKE_INSTALL_INCLUDEDIR, whether those are relative or
# absolute. It only configures.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
fail() { echo "$1"; exit 1; }

check() {  # Usage: check LIBDIR INCLUDEDIR
    cmake -S "$source" -B "$folder/build" -G Ninja -DCMAKE_INSTALL_PREFIX="$folder/prefix" -DCMAKE_INSTALL_LIBDIR="$1" \
          -DCMAKE_INSTALL_INCLUDEDIR="$2" -DQUORATE_BUILD_{TESTS,PYTHON,EXAMPLES,EXECUTABLE}=OFF >/dev/null
    mkdir -p "$folder/prefix" && cd "$folder/prefix" && mkdir -p "$1/pkgconfig"
    cp "$folder"/build/static/*.pc "$1/pkgconfig"
    for package in quorate quorate-c quorate-observe; do
        for expected in "libdir=$1" "includedir=$2"; do
            found=$(PKG_CONFIG_PATH=$(realpath "$1/pkgconfig") pkg-config --variable="${expected%%=*}" $package)
            [[ $(realpath -m "$found") == $(realpath -m "${expected#*=}") ]] || fail "$package.pc has $found for $expected"
        done
    done
    for targets in quorateTargets quorateCTargets; do
        grep -rqF --include=$targets.cmake "$2\"" "$folder/build/CMakeFiles/Export" || fail "$targets.cmake lacks $2"
    done
}
check lib/plant include/plant
check "$folder/libraries" include/plant
check lib "$folder/headers"
