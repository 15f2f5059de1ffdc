"""Generates the Python package's core from the public headers (docs/decisions/bindings.md)."""
