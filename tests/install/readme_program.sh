#!/bin/sh
# Prints the README's C++ program.
exec awk '/^```cpp$/ { inside = 1; next } /^```$/ && inside { exit } inside' "$(dirname "$0")/../../README.md"
