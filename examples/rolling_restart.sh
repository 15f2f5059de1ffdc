#!/bin/sh
# Restarts the members of a group one at a time, each only when the group can tolerate a failure:
#
#   rolling_restart.sh tcp://10.0.0.7:5601 tcp://10.0.0.8:5601 tcp://10.0.0.9:5601
#
# Environment variables:
#   RESTART     shell command that restarts the member at endpoint $1 and returns once the old
#               process has exited
#   PATIENCE_S  seconds to wait until the group can tolerate a failure (default 60); after that,
#               the script exits with status 1
set -eu
restart=${RESTART:-'host=${1#tcp://}; ssh -n "${host%:*}" systemctl restart quorate'}
patience=${PATIENCE_S:-60}

# Waits until the member at endpoint $1 has joined and reports that at least one member may fail.
await_spare() {
    deadline=$(($(date +%s) + patience))
    until quorate status --connect "$1" --json 2>/dev/null | grep -q '"may_fail":[1-9]'; do
        if [ "$(date +%s)" -ge "$deadline" ]; then
            echo "$1: the group could spare no member for $patience s; aborting the rolling restart" >&2
            exit 1
        fi
        sleep 0.1
    done
}

for endpoint; do
    await_spare "$endpoint"
    sh -c "$restart" restart "$endpoint"
    await_spare "$endpoint"
done
