#!/bin/sh
# Runs the alert rules' unit tests. Repeats them with the labels that Prometheus stores if targets have their own label
# `group`, which must not change any alert.
set -eu
command -v promtool >/dev/null || { echo 'skipped: promtool is missing'; exit 77; }
cd "$(dirname "$0")"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cp ../../packaging/alerts.yml "$scratch"

sed -e 's|\.\./\.\./packaging/||' -e '/series:/s/{group=/{group="production", exported_group=/' \
    -e '/instance="bert"/s/production/canary/' alerts_test.yml >"$scratch/relabelled.yml"
promtool test rules alerts_test.yml "$scratch/relabelled.yml"
