#!/bin/sh
# Runs the unit tests of the Prometheus alert rules. Repeats them with `group` renamed to `exported_group`, as
# Prometheus does if a scrape target has its own `group` label. The same alerts must fire.
set -eu
command -v promtool >/dev/null || { echo 'skipped: promtool is missing'; exit 77; }
cd "$(dirname "$0")"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cp ../../packaging/alerts.yml "$scratch"

sed -e 's|\.\./\.\./packaging/||' -e '/series:/s/{group=/{group="production", exported_group=/' \
    -e '/instance="bert"/s/production/canary/' alerts_test.yml >"$scratch/relabelled.yml"
promtool test rules alerts_test.yml "$scratch/relabelled.yml"
