#!/bin/bash
# Checks that a missing compiler option, library, tool or quorate-bench executable produces one clear error message.
#   requirements.sh EXECUTABLE
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
fail() { cat output; echo "$1"; exit 1; }
expect() { for text in "$@"; do grep -qF -e "$text" output || fail "the output lacks: $text"; done; }

compile() {  # Usage: compile OPTIONS HEADER...
    # shellcheck disable=SC2046,SC2086  # several options
    printf '#include <%s>\n' "${@:2}" |
        LC_ALL=C "${CXX:-c++}" $(pkg-config --cflags-only-I capnp) $1 -I "$source/include" -fsyntax-only -x c++ - >output 2>&1
}
mapfile -t headers < <(find "$source/include" -name '*.h' -printf '%P\n')
for header in "${headers[@]}"; do
    compile -std=c++17 "$header" && continue
    expect 'needs C++20'
    [[ $(grep -c 'error:' output) -eq 1 ]] || fail "$header gives several errors in C++17"
done
restricted="-std=c++20 -fno-exceptions -fno-rtti"
mapfile -t others < <(printf '%s\n' "${headers[@]}" | grep -vE '/(typed|testing)\.h')
compile "$restricted" "${others[@]}" || fail "a header needs exceptions or RTTI"
compile "$restricted" quorate/typed.h quorate/testing.h || true
expect 'typed.h needs exceptions' 'testing.h needs RTTI'

# CMake reports all missing libraries together.
! env -u PKG_CONFIG_PATH PKG_CONFIG_LIBDIR="$folder" cmake -S "$source" -B missing -G Ninja \
    -DPKG_CONFIG_USE_CMAKE_PREFIX_PATH=OFF -DCMAKE_DISABLE_FIND_PACKAGE_{CapnProto,nlohmann_json,Boost,GTest}=ON >output 2>&1 ||
    fail "CMake succeeded without the libraries"
expect libzmq3-dev libsodium-dev libcapnp-dev nlohmann-json3-dev libboost-program-options-dev libgtest-dev
[[ $(grep -c 'CMake Error' output) -eq 1 ]] || fail "CMake reported several errors"

# Warnings are not errors in a user's build.
env -u QUORATE_WERROR cmake -S "$source" --preset release -B "$folder/plain" -DQUORATE_BUILD_{TESTS,PYTHON}=OFF >output
grep -q -e -Wall plain/compile_commands.json
! grep -qE -e '-Werror( |$)' plain/compile_commands.json || fail "warnings are errors by default"

# Without apt, script/bootstrap must list the missing tools, and succeed if none is missing.
mkdir bin
ln -s "$(command -v bash)" "$(command -v grep)" bin
! PATH=$folder/bin CXX=c++ "$source/script/bootstrap" >output 2>&1 || fail "script/bootstrap succeeded without CMake"
expect 'install c++ cmake ninja'
ln -s "$(command -v cmake)" "$(command -v ninja)" bin
CXX=$(command -v "${CXX:-c++}") PATH=$folder/bin "$source/script/bootstrap" >output 2>&1 || fail "script/bootstrap requires apt"

cp "$1" quorate
status=0
./quorate bench --list >output 2>&1 || status=$?
[[ $status -eq 70 ]] || fail "quorate bench exited with $status although quorate-bench is missing"
expect "cannot run $(pwd -P)/quorate-bench"
./quorate bench --help >output
