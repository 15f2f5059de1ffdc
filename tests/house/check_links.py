#!/usr/bin/env python3
"""Checks that each relative link in the Markdown pages points to an existing file and heading.

Usage: check_links.py REPOSITORY; prints each broken link and exits 1 if there is one."""

import pathlib
import re
import sys

LINK = re.compile(r"\]\(([^)\s]+)\)")
CODE = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
HEADING = re.compile(r"^#+ +(.*)$", re.MULTILINE)


def pages(root: pathlib.Path) -> list[pathlib.Path]:
    folders = ("docs", "examples", "tests", "bench", "script", "src")
    return sorted([*root.glob("*.md"), *(page for name in folders for page in (root / name).rglob("*.md"))])


def anchors(page: pathlib.Path) -> set[str]:
    """Returns the anchors that GitHub generates for the page's headings."""
    text = CODE.sub("", page.read_text())
    return {re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-") for heading in HEADING.findall(text)}


def leads_somewhere(page: pathlib.Path, link: str) -> bool:
    name, _, heading = link.partition("#")
    target = page.parent / name if name else page
    return target.exists() and (not heading or heading in anchors(target))


def main(root: pathlib.Path) -> int:
    links = [(page, link) for page in pages(root) for link in LINK.findall(CODE.sub("", page.read_text()))
             if "://" not in link]
    broken = [f"{page.relative_to(root)}: {link} leads nowhere" for page, link in links
              if not leads_somewhere(page, link)]
    if len(links) < 50:
        broken.append(f"only {len(links)} links found below {root}: is this the repository?")
    print("\n".join(broken) or f"{len(links)} links lead somewhere")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
