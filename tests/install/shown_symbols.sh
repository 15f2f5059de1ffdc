#!/bin/sh
# Checks that the shared libraries below FOLDER export only symbols that the public headers declare.
#   shown_symbols.sh FOLDER
set -eu
for library in quorate quorate_observe quorate_testing quorate_ensemble; do
    found=$(find "$1" -name "lib$library.so.0.6")
    # The ensemble library is built only if Apache's C client is installed.
    [ "$found" ] || [ $library != quorate_ensemble ] || continue
    readelf -d "$found" | grep "soname: \[lib$library.so.0.6\]"
    symbols=$(nm -DC --defined-only "$found" | cut -d' ' -f3-)
    [ "$symbols" ]
    if echo "$symbols" | grep -vE '^((typeinfo|typeinfo name|vtable) for )?quorate::' ||
        echo "$symbols" | grep -E 'quorate::(base|raft|registry|consensus|codec|io|storage|wire|net|group|observe|copying|kit|sim|schema)::|::Impl::'; then
        echo "$library shows these, which no public header declares"
        exit 1
    fi
done
