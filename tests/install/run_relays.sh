#!/bin/sh
# Runs the README's program as three relays at once, until each has told what they decided.
#   run_relays.sh PROGRAM
set -eu
# In a network of their own, where this machine grants one: other tests run the same program in the same group.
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
