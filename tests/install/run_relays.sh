#!/bin/sh
# Runs three copies of the README's program, until each has printed the result of the vote.
#   run_relays.sh PROGRAM
set -eu
# Use a network namespace if permitted, because other tests run the same program with the same group name.
if [ -z "${QUORATE_OWN_NETWORK:-}" ] && unshare --net true 2>/dev/null; then
    QUORATE_OWN_NETWORK=1 exec unshare --net "$0" "$@"
fi
[ -z "${QUORATE_OWN_NETWORK:-}" ] || ip link set lo up
told=$(mktemp -d)
relays=
trap 'kill $relays 2>/dev/null; rm -rf "$told"' EXIT
for name in anna bert carl; do
    : >"$told/$name"  # tail may start before the background job has opened the file
    "$1" $name >>"$told/$name" &
    relays="$relays $!"
done
for name in anna bert carl; do
    timeout 60 tail -n +1 -f "$told/$name" | grep -m1 'open breaker 7: yes' ||
        { cat "$told/$name"; echo "$name told of no decision"; exit 1; }
done
