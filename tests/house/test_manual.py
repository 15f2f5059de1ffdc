"""Tests the site that script/manual builds, also in Chromium. Set QUORATE_PICTURES=FOLDER to save screenshots."""

import os
import shutil
import subprocess
from pathlib import Path
from urllib.parse import unquote, urlencode, urlsplit

import pytest

ROOT = Path(__file__).parents[2]
for module in "mkdocs", "pymdownx", "pygments":
    pytest.importorskip(module)
bs4 = pytest.importorskip("bs4")
if not shutil.which("doxygen") or not shutil.which("node") or not Path("/usr/share/javascript/lunr").exists():
    pytest.skip("needs script/bootstrap --manual", allow_module_level=True)
needs_cmark = pytest.mark.skipif(not shutil.which("cmark-gfm"), reason="needs cmark-gfm")


def run(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, encoding="utf-8", **options).stdout


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """Returns the site, in the layout of the package quorate-doc."""
    prefix = tmp_path_factory.mktemp("usr")
    folder = prefix / "share/doc/quorate"
    run(ROOT / "script/reference", folder / "api")
    run("cmake", f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P", ROOT / "cmake/package_site.cmake",
        env={**os.environ, "QUORATE_PACKAGE_SITE": "1", "DESTDIR": ""})
    assert (folder / "html/index.html").exists(), "script/manual failed"
    return folder / "html"


def code_in(html):
    """Returns the text that a reader copies from each code block and code span."""
    soup = bs4.BeautifulSoup(html, "html.parser", parse_only=bs4.SoupStrainer(["pre", "code"]))
    return [code.text.strip("\n") if code.parent.name == "pre" else " ".join(code.text.split())
            for code in soup.find_all("code")]


def assert_shows_the_code_of(root, site):
    """Compares each page with GitHub's rendering of its source, or with the whole source file. Returns the sources."""
    sources = []
    for page in sorted(site.rglob("*.html")):
        name = page.relative_to(site)
        markdown = root / (name.with_name("README.md") if name.stem == "index" else name.with_suffix(".md"))
        file = root / name.with_suffix("")
        shown = code_in(page.read_text().partition("<main>")[2].partition("</main>")[0])
        if markdown.is_file():
            assert shown == code_in(run("cmark-gfm", "--extension", "table", markdown)), name
            sources.append(markdown)
        elif file.is_file():
            assert shown == [file.read_text().strip("\n")], name
            sources.append(file)
    return set(sources)


@needs_cmark
def test_all_code_equals_that_on_github(site):
    compared = assert_shows_the_code_of(ROOT, site)
    assert compared >= {ROOT / "README.md", ROOT / "examples/standby.h", *(ROOT / "docs").rglob("*.md")}


DIFFICULT_PAGE = r"""# Code that the two dialects of Markdown treat differently

| Command | Note |
| --- | --- |
| `printf secret \| sha1sum` | a \| outside code, and `a\|b`, `\|\|` and `` `a` \| b `` |

Outside a table, `grep 'a\|b'` keeps its backslash, and `handlers[0](event)` is no link, unlike [`this`](script.sh).

1. A table in a list:

   | Command |
   | --- |
   | `a \| b` |

2. ```` ``` ```` opens a block:
   ```make
   all:
   <TAB>echo '\|'
   | `a \| b` |
   ```

````
```
nested
```
````
""".replace("<TAB>", "\t")


@needs_cmark
def test_pipes_tabs_fences_and_brackets_in_code_are_kept(tmp_path):
    root = tmp_path / "repository"
    shutil.copytree(ROOT / "packaging/manual", root / "packaging/manual")
    files = {"README.md": DIFFICULT_PAGE, "script.sh": "cat <<'END'\n```\n\t[a](b)\n```\nEND\n",
             **{name: "# Empty\n" for name in ("docs/README.md", "examples/README.md", "CHANGELOG.md")},
             **{name: (ROOT / name).read_text() for name in ("script/manual", "CMakeLists.txt")}}
    files["README.md"] += "\n[Examples](examples/README.md), [changes](CHANGELOG.md)\n"
    for name, text in files.items():
        (root / name).parent.mkdir(exist_ok=True)
        (root / name).write_text(text)
    (root / "script/manual").chmod(0o755)
    run(root / "script/manual", tmp_path / "site")
    assert assert_shows_the_code_of(root, tmp_path / "site") >= {root / "README.md", root / "script.sh"}


@pytest.fixture(scope="module")
def chromium(tmp_path_factory):
    webdriver = pytest.importorskip("selenium.webdriver")
    program, driver = shutil.which("chromium"), shutil.which("chromedriver")
    if not program or not driver:
        pytest.skip("needs chromium and chromium-driver")
    options = webdriver.ChromeOptions()
    options.binary_location = program
    for option in ("--headless", "--disable-gpu", "--no-first-run", "--disable-background-networking",
                   "--disable-component-update", "--disable-dev-shm-usage", "--host-resolver-rules=MAP * ~NOTFOUND",
                   "--window-size=1280,900", f"--user-data-dir={tmp_path_factory.mktemp('profile')}"):
        options.add_argument(option)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    with webdriver.Chrome(service=webdriver.chrome.service.Service(driver), options=options) as browser:
        browser.implicitly_wait(60)
        yield browser


@pytest.fixture
def browser(chromium, request):
    """Yields the browser, and then fails the test if a script failed or a file was missing."""
    yield chromium
    if folder := os.environ.get("QUORATE_PICTURES"):
        chromium.save_screenshot(f"{folder}/manual-{''.join(filter(str.isalnum, request.node.name))}.png")
    assert chromium.get_log("browser") == []


def links(browser, section):
    return browser.execute_script("return [...document.querySelectorAll(arguments[0])]"
                                  ".map(link => [link.textContent, link.getAttribute('href')])", f"#{section} a")


def search(browser, site, query):
    """Returns the API names with their addresses, and the addresses of the manual's sections."""
    browser.get(f"{(site / 'search.html').as_uri()}?{urlencode({'q': query})}")
    return dict(links(browser, "names")), [address for _, address in links(browser, "sections")]


@pytest.mark.parametrize(("query", "section"), [
    ("How do I back up a group?", "docs/how-to/durability.html#back-up-a-group"),
    ("exit code 77", "docs/how-to/troubleshooting.html#a-member-exits-with-status-77"),
    ("Group::request_vote", "docs/how-to/votes_and_actions.html#"),
    ("revoking keys", "docs/how-to/security.html#add-revoke-or-replace-a-key"),
    ("--replay-from", "docs/how-to/durability.html#replay-ordered-messages"),
])
def test_the_right_section_is_among_the_first_three(browser, site, query, section):
    _, found = search(browser, site, query)
    assert any(address.startswith(section) for address in found[:3]), found


def test_a_question_lists_only_the_names_that_it_contains(browser, site):
    assert search(browser, site, "How do I back up a group?")[0] == {}
    names, _ = search(browser, site, "Should I call Group::send_ordered or Registry::create, e.g. for a set point?")
    assert {"quorate::Group::send_ordered", "quorate::Registry::create"} <= set(names)


def test_the_browser_builds_no_index(browser, site):
    search(browser, site, "lease")
    assert browser.execute_script("lunr.Builder = null; return findSections(['leas']).length") > 0


def test_lunrs_syntax_only_separates_words(browser, site):
    expected = search(browser, site, "title lease clock drift 2 fence 1")
    assert expected[1]
    assert search(browser, site, 'title:lease +clock -drift^2 "fence"~1 * \\') == expected


@pytest.mark.parametrize(("query", "message"), [("* :: ^", "Type words"), ("xyzzy", "Nothing was found")])
def test_a_query_without_results_says_so(browser, site, query, message):
    assert search(browser, site, query) == ({}, [])
    assert message in browser.find_element("id", "message").text


@pytest.mark.parametrize(("query", "name"), [
    ("Group::request_vote", "quorate::Group::request_vote"),
    ("quorate_am_leader()", "quorate_am_leader"),
    ("Client.get", "quorate.Client.get"),
    ("What does Group::request_vote return if there is no quorum?", "quorate::Group::request_vote"),
    ("Can quorate_am_leader() block?", "quorate_am_leader"),
])
def test_a_name_leads_to_the_api_reference_and_back(browser, site, query, name):
    browser.get((site / "docs/how-to/python.html").as_uri())
    browser.find_element("name", "q").send_keys(query + "\n")
    first = browser.find_element("css selector", "#names a")
    assert first.text == name
    first.click()
    back = browser.find_element("xpath", "//a[.='Manual']")
    assert browser.find_element("id", urlsplit(browser.current_url).fragment)
    back.click()
    browser.find_element("name", "q")
    assert unquote(urlsplit(browser.current_url).path) == str(site / "index.html")


def test_the_reference_beside_the_site_leads_to_the_manual_too(browser, site):
    browser.get((site.parent / "api/index.html").as_uri())
    browser.find_element("xpath", "//a[.='Manual']").click()
    browser.find_element("name", "q")
    assert unquote(urlsplit(browser.current_url).path) == str(site / "index.html")
