#!/bin/sh
# Builds and installs the shared libraries, and then builds and runs a component with them. The build is not optimized,
# to save time.
#   shared_library.sh SOURCE_DIR
set -eu
source=$1
room=$(mktemp -d)
trap 'rm -rf "$room"' EXIT
cmake -S "$source" -B "$room/quorate" -G Ninja -DCMAKE_BUILD_TYPE=None -DCMAKE_CXX_FLAGS=-O0 -DBUILD_SHARED_LIBS=ON \
    -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=24 \
    -DQUORATE_BUILD_EXECUTABLE=OFF -DQUORATE_BUILD_EXAMPLES=OFF -DQUORATE_BUILD_TESTS=OFF >"$room/configure.log"
cmake --build "$room/quorate" --parallel 2
cmake --install "$room/quorate" --prefix "$room/prefix" >"$room/install.log"
cmake -S "$source/tests/install/component" -B "$room/build" -G Ninja -DCMAKE_PREFIX_PATH="$room/prefix" \
    -DCMAKE_BUILD_TYPE=Release >"$room/component.log"
cmake --build "$room/build"
"$room/build/component"
"$room/build/observed"
"$room/build/simulated"
if [ -e "$room/build/on_an_ensemble" ]; then "$room/build/on_an_ensemble"; fi
"$room/build/host" "$room/build/libplugin.so"
PKG_CONFIG_PATH=$(dirname "$(find "$room/prefix" -name quorate.pc)")
export PKG_CONFIG_PATH LD_LIBRARY_PATH="$PKG_CONFIG_PATH/.."
"$(dirname "$0")/make_and_run.sh" "$room/make"
"$(dirname "$0")/use_from_c.sh" "$room/prefix" "$room/c"

"$(dirname "$0")/shown_symbols.sh" "$room/prefix"
