"""The web server of `quorate page`: addresses, reverse proxies and many clients. Also the addresses of --metrics."""

import contextlib
import http.client
import json
import re
import resource
import socket
import subprocess
from pathlib import Path

import pytest
from plant import PATIENCE, QUORATE, Member, Page, Plant, Site, until
from proxy import Nginx, documented_location


def has_ipv6() -> bool:
    with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        return True
    return False


needs_ipv6 = pytest.mark.skipif(not has_ipv6(), reason="needs ::1")
GET = b"GET /data HTTP/1.1\r\nHost: localhost\r\n\r\n"


@pytest.fixture
def ada(plant: Plant) -> Member:
    return plant.start(["ada"], "--size", "1")[0]


def page_at(plant: Plant, ada: Member, address: str, *options: str) -> Page:
    return Page(plant.run("page", "--connect", ada.endpoint, "--listen", address, *options))


def port_of(page: Page) -> int:
    return int(page.address.rpartition(":")[2])


def connect(page: Page) -> socket.socket:
    return socket.create_connection(("127.0.0.1", port_of(page)), PATIENCE)


def failure_of(*command: str) -> tuple[int, str]:
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE)
    return ended.returncode, ended.stderr


def in_namespace(kind: str, setup: str) -> list[str]:
    """Returns a command prefix that runs `setup` in a new namespace first. Skips the test if that is not permitted."""
    prefix = ["unshare", kind, "sh", "-c", setup + ' && exec "$@"', "sh"]
    if failure_of(*prefix, "true")[0] != 0:
        pytest.skip("needs root")
    return prefix


def test_accepts_only_the_allowed_hosts(plant: Plant, ada: Member) -> None:
    page = page_at(plant, ada, "127.0.0.1:0", "--allow-host", "Scada.example", "--allow-host", "[fd00::7]:443")
    for host, status in {"scada.example": 200, "SCADA.example.:8443": 200, "[fd00::7]": 200, "localhost": 200,
                         "scada.example.net": 403, "a.scada.example": 403, "10.0.0.7": 403}.items():
        assert page.request("/data", Host=host)[0].status == status, host


@pytest.mark.parametrize("options, other", [((), 200), (("--allow-host", "scada.example"), 403)])
def test_a_wildcard_listener_checks_the_host_header_only_if_allow_host_is_set(
    plant: Plant, ada: Member, options: tuple[str, ...], other: int
) -> None:
    site = Site(f"127.0.0.1:{port_of(page_at(plant, ada, '*:0', *options))}")
    for host, status in {"scada.example": 200, "10.0.0.7:8800": 200, "other.example": other}.items():
        assert site.request("/data", Host=host)[0].status == status, host


def test_forbids_embedding_by_default(plant: Plant, ada: Member) -> None:
    allowed = ("--allow-embedding", "self", "--allow-embedding", "https://grafana.example:3000/")
    for options, ancestors in {(): "'none'", allowed: "'self' https://grafana.example:3000"}.items():
        response, _ = page_at(plant, ada, "127.0.0.1:0", *options).request("/")
        assert f"frame-ancestors {ancestors};" in response.headers["Content-Security-Policy"]


def test_works_behind_nginx(plant: Plant, ada: Member, nginx: Nginx) -> None:
    strict = plant.page()
    page = page_at(plant, ada, "127.0.0.1:0", "--allow-host", "scada.example")
    nginx.start(documented_location(page) + f"""
        location / {{ proxy_pass http://{strict.address}; }}
        location /strict/ {{ proxy_pass http://{strict.address}/; proxy_set_header Host $host; }}
        location /gzip/ {{ proxy_pass http://{page.address}/; gzip on; gzip_types application/json; }}""")

    def get(path: str, **headers: str) -> tuple[http.client.HTTPResponse, bytes]:
        return nginx.request(path, Host="scada.example", **headers)
    response, body = get("/strict/")
    assert response.status == 403 and b"--allow-host scada.example" in body
    assert get("/pump")[0].headers["Location"].endswith("/pump/")
    ada.ask("create /setpoint 0.97")
    for prefix in ("/", "/pump/"):
        assert b"<main>" in get(prefix + "?theme=dark")[1]
        until(lambda: get(prefix + "data")[1], lambda body: b"/setpoint" in body)
    compressed = {"Accept-Encoding": "gzip"}
    assert get("/gzip/data", **compressed)[0].headers["ETag"].startswith("W/")
    until(lambda: get("/gzip/data", **{"If-None-Match": get("/gzip/data", **compressed)[0].headers["ETag"]})[0].status,
          lambda status: status == 304)


def test_serves_a_hundred_browser_tabs_despite_idle_and_slow_clients(plant: Plant, ada: Member) -> None:
    page = plant.page()
    page.is_well(1)
    with contextlib.ExitStack() as stack:
        stalled = [stack.enter_context(connect(page)) for _ in range(200)]
        for unfinished in stalled[100:]:
            unfinished.sendall(GET[:20])
        # The responses exceed the socket buffers, and this client does not read them yet.
        not_reading = stack.enter_context(connect(page))
        not_reading.sendall(b"GET /page.css HTTP/1.1\r\n\r\n" * 999 + b"GET /page.css HTTP/1.0\r\n\r\n")
        tabs = [stack.enter_context(contextlib.closing(http.client.HTTPConnection(page.address, timeout=PATIENCE)))
                for _ in range(100)]
        for _ in range(3):
            for tab in tabs:
                tab.request("GET", "/data")
            assert all(json.load(tab.getresponse())["group"] == "plant.A" for tab in tabs)
        # The stalled clients are still connected, so the server did not have to drop them to serve the tabs.
        for client, rest in ((stalled[0], GET), (stalled[100], GET[20:])):
            client.sendall(rest)
            assert client.recv(12) == b"HTTP/1.1 200"
        assert not_reading.makefile("rb").read().count(b"HTTP/1.1 200 OK\r\n") == 1000


def test_at_the_connection_limit_a_new_client_evicts_the_longest_idle_one(plant: Plant, ada: Member) -> None:
    page = plant.page()
    page.is_well(1)
    resource.prlimit(page.process.pid, resource.RLIMIT_NOFILE, (200, 200))
    with contextlib.ExitStack() as stack:
        idle = [stack.enter_context(connect(page)) for _ in range(300)]
        page.is_well(1)
        assert idle[0].recv(1) == b""
        idle[-1].sendall(GET)
        assert idle[-1].recv(12) == b"HTTP/1.1 200"


def test_rejects_invalid_requests_and_closes_the_connection(plant: Plant, ada: Member) -> None:
    page = plant.page()
    for request, status in {b"\x16\x03\x01 TLS\r\n\r\n": b"400",
                            b"\x16\x03\x01": b"400",
                            b"\r\n\r\n": b"400",
                            b"GET /\r\n\r\n": b"400",
                            b"GET / HTTP/1.1\r\nNoColon\r\n\r\n": b"400",
                            b"GET / HTTP/1.1\r\nA: b\rC: d\r\n\r\n": b"400",
                            b"GET / HTTP/1.1\r\nContent-Length : 5\r\n\r\n": b"400",
                            b"GET / HTTP/1.1\r\nHost: localhost:1\r\nHost: b\r\n\r\n": b"400",
                            b"POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + GET: b"405",
                            b"GET / HTTP/1.1\r\nCookie: " + b"x" * 40000 + b"\r\n\r\n": b"431",
                            b"POST / HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % len(GET) + GET: b"405"}.items():
        with connect(page) as client:
            client.sendall(request)
            assert re.findall(rb"HTTP/1.1 (\d+)", client.makefile("rb").read()) == [status]
    assert page.request("/data", Cookie="x" * 16000)[0].status == 200


def test_the_header_size_limit_applies_to_the_total_of_all_fields(plant: Plant, ada: Member) -> None:
    # The server reads 4096 bytes at a time, and each read ends one byte into the next field.
    fields = b"GET / HTTP/1.1\r\nA: ".ljust(4093, b"x") + b"\r\nA" + (b": ".ljust(4093, b"x") + b"\r\nA") * 12
    with connect(plant.page()) as client:
        client.sendall(fields + b": x\r\nHost: localhost\r\n\r\n")
        assert client.recv(12) == b"HTTP/1.1 431"


def test_accepts_repeated_slashes_from_a_proxy(plant: Plant, ada: Member) -> None:
    with connect(plant.page()) as client:
        client.sendall(GET.replace(b"/data", b"//data"))
        assert client.recv(12) == b"HTTP/1.1 200"


def test_accepts_an_absolute_uri_and_checks_its_host_instead_of_the_header(plant: Plant, ada: Member) -> None:
    page = plant.page()
    for target, host, status, content in [("http://localhost:8800/data?a=b", "other.example", 200, b'"headline"'),
                                          ("HTTPS://[::1]/x/../data", "", 200, b'"headline"'),
                                          ("http://localhost", "localhost", 200, b"<main>"),
                                          ("http://localhost?theme=/data", "localhost", 200, b"<main>"),
                                          ("/?from=http://other.example/data", "localhost", 200, b"<main>"),
                                          ("http://other.example/data", "localhost", 403, b"other.example"),
                                          ("http:///data", "localhost", 400, b""),
                                          ("http://:80/data", "localhost", 400, b""),
                                          ("http://localhost:1@other.example/data", "localhost", 400, b""),
                                          ("ftp://localhost/data", "localhost", 404, b"")]:
        response, body = page.request(target, Host=host)
        assert response.status == status and content in body, target


@needs_ipv6
@pytest.mark.parametrize("host, reachable_at", [("[::1]", ["[::1]"]), ("localhost", ["[::1]", "127.0.0.1"]),
                                                ("[::]", ["[::1]", "127.0.0.1"])])
def test_listens_on_ipv6(plant: Plant, ada: Member, host: str, reachable_at: list[str]) -> None:
    page = page_at(plant, ada, f"{host}:0")
    assert page.url == f"http://{host}:{port_of(page)}/"
    for address in reachable_at:
        site = Site(f"{address}:{port_of(page)}")
        assert site.request("/data")[0].status == 200
        assert site.request("/data", Host="other.example")[0].status == (200 if host == "[::]" else 403)


def test_a_startup_error_names_the_option_and_the_cause(ada: Member) -> None:
    for option, value, status, cause in [("--listen", "203.0.113.1:0", 69, "no interface of this machine"),
                                         ("--listen", "::1:8800", 64, "[::1]:8800"),
                                         ("--allow-host", "http://scada.example", 64, "expected one name"),
                                         ("--allow-embedding", "scada.example", 64, "an origin such as"),
                                         ("--allow-embedding", "http://a; script-src *", 64, "an origin such as")]:
        ended, errors = failure_of(QUORATE, "page", "--connect", ada.endpoint, option, value)
        assert ended == status and option in errors and cause in errors, errors


MEMBER = (QUORATE, "member", "--json", "--group", "plant.A", "--size", "1", "--beacon", "off")


def test_reports_a_missing_permission_to_bind_a_privileged_port() -> None:
    unprivileged = [*in_namespace("--net", "ip link set lo up"), "setpriv", "--bounding-set=-net_bind_service",
                    "--inh-caps=-net_bind_service"]
    status, errors = failure_of(*unprivileged, QUORATE, "page", "--connect", "tcp://127.0.0.1:5600",
                                "--listen", "127.0.0.1:80")
    assert status == 69 and "CAP_NET_BIND_SERVICE" in errors, errors
    status, errors = failure_of(*unprivileged, *MEMBER, "--metrics", "127.0.0.1:80")
    assert status == 69 and "Permission denied" in errors, errors


def test_metrics_listen_on_a_localhost_that_resolves_only_to_ipv6(plant: Plant, tmp_path: Path) -> None:
    (tmp_path / "hosts").write_text("::1 localhost\n")
    prefix = in_namespace("--mount", f"mount --bind {tmp_path}/hosts /etc/hosts")
    plant.processes.append(subprocess.Popen([*prefix, *MEMBER, "--metrics", "localhost:0"],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    url = Member(plant.processes[-1], "ada").told(event="metrics")["url"]
    assert b"quorate_" in Site(url.split("/")[2]).request("/metrics")[1]


def test_scripts_and_style_sheets_use_no_browser_features_newer_than_2018() -> None:
    too_new = {".js": r"\?\.\D|\?\?|\|\|=|&&=|catch \{|\d_\d|\.(at|flat|flatMap|toSorted|toReversed|findLast|matchAll|"
                      r"replaceAll|replaceChildren|fromEntries)\(|AbortSignal\.|structuredClone|globalThis|timeStyle",
               ".css": r":(is|where|has)\(|:not\([^)]*,|@(layer|container)"}
    files = [path for path in (Path(__file__).parents[2] / "apps/page/web").iterdir() if path.suffix in too_new]
    assert files
    for path in files:
        assert not re.search(too_new[path.suffix], path.read_text()), path
