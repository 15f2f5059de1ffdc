#!/bin/bash
# Checks against a mock of apt-get that script/bootstrap waits for apt's locks, and for nothing else.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
fail() { cat output; echo "$1"; exit 1; }

mkdir bin
mock() { printf '#!/bin/bash\n%s\n' "$2" >"bin/$1" && chmod +x "bin/$1"; }
for tool in bash grep mktemp tail rm wc; do ln -s "$(command -v $tool)" bin; done
mock id 'echo 0'
mock sleep :
mock dpkg-query false
# The first $FAILURES calls of the subcommand $FAILING print $MESSAGE and fail.
# shellcheck disable=SC2016  # the mock expands the variables
mock apt-get 'echo >>"calls.$1"
[[ $1 != "$FAILING" || $(wc -l <"calls.$1") -gt $FAILURES ]] || { echo "E: $MESSAGE" >&2; exit 100; }'

expect() {  # STATUS CALLS FAILING FAILURES MESSAGE
    rm -f calls.*
    local status=0
    FAILING=$3 FAILURES=$4 MESSAGE=$5 PATH=$folder/bin "$source/script/bootstrap" --lint >output 2>&1 || status=$?
    [[ $status -eq $1 ]] || fail "exit status $status instead of $1 after: $5"
    [[ $(wc -l <"calls.$3") -eq $2 ]] || fail "apt-get $3 did not run $2 times after: $5"
}
expect 0 3 update 2 'Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)'
expect 0 3 install 2 'Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 7 (unattended-upgr)'
expect 1 300 update 1000 'Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)'
expect 1 1 install 1 'Unable to locate package g++'
grep -q 'Unable to locate' output || fail "the output lacks apt's error"
