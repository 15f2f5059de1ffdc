#!/bin/sh
# Runs a member under strace, and checks that the systemd unit's SystemCallFilter allows all of its system calls.
#   permitted_calls.sh EXECUTABLE UNIT
set -eu
for tool in strace systemd-analyze; do
    command -v $tool >/dev/null || { echo "skipped: there is no $tool"; exit 77; }
done
room=$(mktemp -d)
trap 'rm -rf "$room"' EXIT

printf 'status\nleave\n' | strace -f -qq -o "$room/trace" "$1" member --group test.calls --size 1 --beacon off \
    --data-dir "$room/data" --metrics 127.0.0.1:0 --log info --lock-memory
grep -oE '^[0-9]+ +[a-z_0-9]+\(' "$room/trace" | tr -d '( 0-9' | sort -u >"$room/made"
[ -s "$room/made" ]

# systemd's sets of system calls can contain other sets.
systemd-analyze syscall-filter | awk -v wanted="@default $(sed -n 's/^SystemCallFilter=//p' "$2")" '
    function tell(name, each, count, i) {
        if (name !~ /^@/) { gsub(/[0-9]/, "", name); print name; return }
        count = split(within[name], each)
        for (i = 1; i <= count; ++i) tell(each[i])
    }
    /^@/ { set = $1 }
    /^ +[@a-z]/ { within[set] = within[set] " " $1 }
    END { count = split(wanted, all); for (i = 1; i <= count; ++i) tell(all[i]) }
' | sort -u >"$room/permitted"
if comm -23 "$room/made" "$room/permitted" | grep .; then
    echo "the unit file forbids these, and a member makes them"
    exit 1
fi
