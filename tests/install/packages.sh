#!/bin/sh
# Makes the Debian packages of BUILD_DIR, installs them in a folder, builds and runs programs against them there, and
# checks that purging them leaves no file behind.
#   packages.sh BUILD_DIR
set -eu
build=$1
here=$(cd "$(dirname "$0")" && pwd)
# dpkg needs root to set the files' owner.
[ "$(id -u)" = 0 ] || { echo "skipped: only root installs packages"; exit 77; }
room=$(mktemp -d)
trap 'rm -rf "$room"' EXIT
cpack -G DEB --config "$build/CPackConfig.cmake" -B "$room/packed" >"$room/cpack.log" || { cat "$room/cpack.log"; exit 1; }

root=$room/root
mkdir -p "$root/var/lib/dpkg/info" "$root/var/lib/dpkg/updates"
touch "$root/var/lib/dpkg/status"
# The host provides the dependencies, so they are missing from this root's package database.
in_root() { dpkg --root="$root" --force-depends --force-script-chrootless "$@"; }
files() { (cd "$root" && find . -path ./var/lib/dpkg -prune -o ! -type d -print | sort); }
before=$(files)
in_root --install "$room"/packed/*.deb >"$room/install.log"

# Check that an upgrade from 0.5.0 shows the notice, and that a first installation does not.
if grep -e --trust-network "$room/install.log"; then exit 1; fi
DPKG_ROOT=$root "$root/var/lib/dpkg/info/quorate.postinst" configure 0.5.0-1 | grep -e --trust-network
zgrep -e --trust-network "$root/usr/share/doc/quorate/NEWS.Debian.gz"

libdir=$(dirname "$(find "$root/usr" -name 'libquorate.so.0.6')")
export LD_LIBRARY_PATH="$libdir" PKG_CONFIG_PATH="$libdir/pkgconfig"
"$here/make_and_run.sh" "$room/make" PKG_CONFIG="pkg-config --define-variable=prefix=$root/usr"
readelf -d "$room/make/relay" | grep 'NEEDED.*libquorate.so.0.6'
if readelf -d "$room/make/relay" | grep 'NEEDED.*libquorate_testing'; then exit 1; fi
cmake -S "$here/component" -B "$room/component" -G Ninja -DCMAKE_PREFIX_PATH="$root/usr" -DCMAKE_BUILD_TYPE=None
cmake --build "$room/component" --target component
"$room/component/component"
if ls "$room"/packed/libquorate-ensemble-dev_*.deb >/dev/null 2>&1; then
    cmake --build "$room/component" --target on_an_ensemble
    "$room/component/on_an_ensemble"
fi

# Check that the installed documentation is complete, and that the installed examples build.
manual=$root/usr/share/doc/quorate
cmp "$here/../../README.md" "$manual/README.md"
for folder in docs examples; do diff -r -x __pycache__ "$here/../../$folder" "$manual/$folder"; done
[ -x "$manual/examples/rolling_restart.sh" ]
cmake -S "$manual/examples" -B "$room/examples" -G Ninja -DCMAKE_PREFIX_PATH="$root/usr" -DCMAKE_BUILD_TYPE=None
cmake --build "$room/examples" --target example_lock example_tests
"$room/examples/example_tests"
readelf -d "$room/examples/lock" | grep 'NEEDED.*libquorate.so.0.6'

if command -v doxygen >/dev/null; then "$here/api_reference.sh" "$manual/api"; fi
# Check that the library package has a shlibs file: only the documentation package may skip the shared library scan.
grep -q "^libquorate " "$root"/var/lib/dpkg/info/libquorate[0-9]*.shlibs

if [ "${QUORATE_BUILD_C:-1}" = 1 ]; then
    "$here/use_from_c.sh" "$root/usr" "$room/c"
    cmake --build "$room/examples" --target example_c_controller
    grep -F 'libquorate-c 1 libquorate-c1 (>= ' "$root/var/lib/dpkg/info/libquorate-c1.shlibs"
fi

"$here/shown_symbols.sh" "$root/usr"

if ls "$room"/packed/python3-quorate_*.deb >/dev/null 2>&1; then
    PYTHONPATH="$root/usr/lib/python3/dist-packages" /usr/bin/python3 -B "$here/component.py" "$root"
fi

"$root/usr/bin/quorate" --version
"$root/usr/bin/quorate" bench --list | grep ordered-commit
gzip -dc "$root/usr/share/man/man1/quorate-member.1.gz" | grep 'data\\-dir' >/dev/null
bash -n "$root/usr/share/bash-completion/completions/quorate"
# Verify each unit, with ExecStart pointing to the executable in the temporary root.
if command -v systemd-analyze >/dev/null; then
    for unit in quorate quorate-run quorate-page quorate-serve; do
        sed "s|^ExecStart=quorate|ExecStart=$root/usr/bin/quorate|" "$root/usr/lib/systemd/system/$unit@.service" \
            >"$room/$unit@relay-7.service"
        systemd-analyze verify --man=no "$room/$unit@relay-7.service" 2>"$room/verified" || true
        if grep quorate "$room/verified"; then exit 1; fi
    done
fi
# The suppressed tag applies only to uploads to Debian.
if command -v lintian >/dev/null; then
    lintian --allow-root --suppress-tags initial-upload-closes-no-bugs --fail-on error,warning "$room"/packed/*.deb
fi

cmp "$here/../../packaging/alerts.yml" "$root/usr/share/quorate/alerts.yml"

# The maintainer scripts work without a running systemd. An upgrade or a removal leaves the instances enabled. A purge
# disables them, and keeps the operator's key and other packages' services.
wants=$root/etc/systemd/system/multi-user.target.wants
mkdir -p "$wants"
for unit in quorate quorate-run quorate-page quorate-serve other; do
    ln -s "/usr/lib/systemd/system/$unit@.service" "$wants/$unit@pump.service"
done
[ -d "$root/etc/quorate/keys" ]
"$root/usr/bin/quorate" keygen "$root/etc/quorate/pump.key"
in_root --install "$room"/packed/quorate_*.deb
in_root --remove quorate
[ -L "$wants/quorate-run@pump.service" ]
in_root --purge quorate >"$room/purge.log"
grep 'keeping your files in /etc/quorate' "$room/purge.log"
rm "$root/etc/quorate/pump.key" "$root/etc/quorate/pump.key.pub" "$wants/other@pump.service"

# shellcheck disable=SC2046  # several names
in_root --purge $(dpkg-query --admindir="$root/var/lib/dpkg" --show --showformat='${Package} ')
[ "$(files)" = "$before" ] || { echo "left behind:"; files; exit 1; }
