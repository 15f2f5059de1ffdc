#!/usr/bin/env bash
# Runs the README's build steps on a copy of the working tree, in a minimal Debian chroot. Needs its own mount
# namespace.
#   fresh_debian.sh RELEASE ROOT       ROOT is replaced
set -euo pipefail
release=$1 root=$2
cd "$(dirname "$0")/../.."

# shellcheck disable=SC2016  # apt expands the variable
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
proxy=$(apt-config dump --format %v Acquire::http::Proxy)
[[ $proxy != http* ]] || export http_proxy=$proxy
rm -rf --one-file-system "$root"
mkdir -p "$root"
debootstrap --variant=minbase --include=git "$release" "$root" ${mirror:+"$mirror"} >"$root.log" || { tail "$root.log"; exit 1; }

mkdir -p "$root/quorate" "$root/ccache" "$root.ccache"
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$root/quorate"
mount --bind "$root" "$root"  # tests that create mount namespaces need / to be a mount point
mount --bind "$root.ccache" "$root/ccache"
mount -t proc proc "$root/proc"
for folder in dev sys; do mount --rbind "/$folder" "$root/$folder"; done

chroot "$root" env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8 CCACHE_DIR=/ccache \
    ${http_proxy:+"http_proxy=$http_proxy"} bash -euxo pipefail -c '
    cd /quorate
    script/demo 2>&1 | tee /build.log
    cmake --build --preset release --target quorate_to_install | tee -a /build.log
    cmake --install build/release >/dev/null
    tests/install/make_and_run.sh /relay
    script/test 2>&1 | tee -a /build.log
    # A new system also needs the tests of the executable, the examples and Python.
    cmake --preset release -DQUORATE_TESTS_LEFT_OUT="exploration;fuzz;integration;tutorial;zookeeper"
    cmake --build --preset release 2>&1 | tee -a /build.log
    QUORATE_FEWER_RUNS=1 ctest --test-dir build/release --output-on-failure -j 6 -LE slow
    ! grep -E "warning: .*\[-W|CMake Warning" /build.log' </dev/null
