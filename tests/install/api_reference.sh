#!/bin/sh
# Checks that an installed API reference covers each language, and that its start page has no broken link.
#   api_reference.sh FOLDER
set -eu
source=$(cd "$(dirname "$0")/../.." && pwd)
cd "$1"
expect() {  # Usage: expect HTML_FILE PATTERN
    grep -q -- "$2" "$1" || { echo "$1 of the API reference lacks $2"; exit 1; }
}
for link in $(grep -o 'href="[^":#]*"' index.html | cut -d '"' -f 2); do
    [ -s "$link" ] || { echo "index.html links to the missing file $link"; exit 1; }
done

expect index.html 'href="classquorate_1_1Group.html"'
expect classquorate_1_1Group.html 'class="memname".*request_vote'

for header in "$source"/include/quorate/*.h; do
    grep -q '^extern "C" {' "$header" || continue
    page=$(basename "$header" .h | sed 's/_/__/g')_8h.html
    expect index.html "href=\"$page\""
    for function in $(grep -o '\bquorate_[a-z0-9_]*[a-z0-9](' "$header" | tr -d '(' | sort -u); do
        expect "$page" "class=\"memname\".*\b$function\b"
    done
done

if python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))'; then
    for module in quorate quorate.networkzero quorate.riaps quorate.testing quorate.tooz; do
        expect index.html "href=\"python/$module.html\""
    done
    expect python/quorate.html 'id="Group.request_vote".*min_yes.*<pre>'  # a generated method and its docstring
    expect python/quorate.html 'id="Client.ensure_path"'                  # imported from a private module
fi
