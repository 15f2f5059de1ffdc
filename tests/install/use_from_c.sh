#!/bin/sh
# Builds the C guide's program in FOLDER against the installation in PREFIX, through CMake and pkg-config, and runs it.
#   use_from_c.sh PREFIX FOLDER
set -eu
prefix=$1 folder=$2
here=$(cd "$(dirname "$0")" && pwd)
libdir=$(dirname "$(find "$prefix" -name libquorate-c.so)")
"$here/../c/check_abi.py" "$prefix/include/quorate/c.h" "$libdir/libquorate-c.so"

with_cmake() {
    CXX=false cmake -S "$here/c_only" -B "$folder" -G Ninja -DCMAKE_PREFIX_PATH="$prefix" --no-warn-unused-cli "$@"
    cmake --build "$folder"
    timeout 60 "$folder/hello"
}
with_cmake
with_cmake -DQUORATE_COMPONENTS=c -DCMAKE_DISABLE_FIND_PACKAGE_CapnProto=ON -DCMAKE_DISABLE_FIND_PACKAGE_PkgConfig=ON

# Hide the system's packages from pkg-config, to check that quorate-c depends on none of them.
flags=$(PKG_CONFIG_LIBDIR=$libdir/pkgconfig pkg-config --define-variable=prefix="$prefix" --cflags --libs quorate-c)
for compiler in "cc -std=c99" "c++ -x c++ -std=c++17 -fno-exceptions -fno-rtti"; do
    # shellcheck disable=SC2086  # several words
    $compiler -Wall -Wextra -pedantic -Werror "$folder/hello.c" -o "$folder/by_hand" $flags
    LD_LIBRARY_PATH=$libdir timeout 60 "$folder/by_hand"
done
