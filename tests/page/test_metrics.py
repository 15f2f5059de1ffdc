"""The HTTP server behind --metrics: routes, encodings, addresses and idle clients."""

import contextlib
import gzip
import os
import re
import resource
import socket
import subprocess

import pytest
from plant import PATIENCE, Member, Plant, Site
from test_server import MEMBER, needs_ipv6

SAMPLE = b'\nquorate_term{group="plant.A"} '


def start(plant: Plant, host: str = "127.0.0.1") -> int:
    """Starts a member, and returns the port of its metrics server."""
    plant.processes.append(subprocess.Popen([*MEMBER, "--listen", "tcp://127.0.0.1:0", "--metrics", f"{host}:0"],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    url = Member(plant.processes[-1], "ada").told(event="metrics")["url"]
    return int(url.removeprefix(f"http://{host}:").removesuffix("/metrics"))


def exchange(port: int, request: str) -> tuple[bytes, bytes]:
    """Sends a raw HTTP request, and returns the response's headers and body. The server must close the connection."""
    with socket.create_connection(("127.0.0.1", port), PATIENCE) as client:
        client.sendall(request.encode())
        head, _, body = client.makefile("rb").read().partition(b"\r\n\r\n")
    return head, body


def test_serves_metrics_for_equivalent_forms_of_the_request_path(plant: Plant) -> None:
    port = start(plant)
    for path in ("/metrics", "/metrics/", "//metrics?a=b", "/METRICS", "/metrics/%", "/%6detrics", "/../a/../metrics",
                 "http://any.example:9100/metrics"):
        assert SAMPLE in exchange(port, f"GET {path} HTTP/1.1\r\nHost: any.example\r\n\r\n")[1], path
    assert SAMPLE in exchange(port, "GET /metrics HTTP/1.0\n\n")[1]
    assert b" 404 " in exchange(port, "GET / HTTP/1.1\r\n\r\n")[0]


def test_serves_only_get_and_head(plant: Plant) -> None:
    port = start(plant)
    head, body = exchange(port, "HEAD /metrics HTTP/1.1\r\n\r\n")
    assert b" 200 " in head and body == b""
    assert b" 405 " in exchange(port, "POST /metrics HTTP/1.1\r\n\r\n")[0]


@pytest.mark.skipif(os.environ.get("QUORATE_HAS_ZLIB") == "0", reason="built without zlib")
def test_compresses_the_response_only_if_the_client_accepts_gzip(plant: Plant) -> None:
    port = start(plant)
    for accepted, compressed in {"gzip": True, "br, GZIP; q=0.5": True, "gzip;q=0.0": False, "br": False}.items():
        head, body = exchange(port, f"GET /metrics HTTP/1.1\r\nAccept-Encoding: {accepted}\r\n\r\n")
        assert (b"Content-Encoding: gzip" in head) == compressed, accepted
        assert SAMPLE in (gzip.decompress(body) if compressed else body)


def test_exports_the_count_size_and_latency_of_scrapes(plant: Plant) -> None:
    site = Site(f"127.0.0.1:{start(plant)}")
    first, second = site.request("/metrics")[1], site.request("/metrics")[1]
    assert b"\nexposer_scrapes_total 1\n" in second
    assert b"\nexposer_transferred_bytes_total %d\n" % len(first) in second
    assert re.search(rb'\nexposer_request_latencies\{quantile="0.99"\} \d+\n', second)


def test_idle_clients_neither_stall_scrapes_nor_exhaust_descriptors(plant: Plant) -> None:
    port = start(plant)
    resource.prlimit(plant.processes[-1].pid, resource.RLIMIT_NOFILE, (256, 256))
    with contextlib.ExitStack() as stack:
        idle = [stack.enter_context(socket.create_connection(("127.0.0.1", port), PATIENCE)) for _ in range(300)]
        idle[-1].sendall(b"GET /metrics HTTP/1.1\r\n\r")
        assert SAMPLE in exchange(port, "GET /metrics HTTP/1.1\r\n\r\n")[1]
        assert all(client.recv(1) == b"" for client in idle[:-256 // 8])
        idle[-1].sendall(b"\n")
        assert idle[-1].recv(12) == b"HTTP/1.1 200"
        plant.processes[-1].terminate()
        assert plant.processes[-1].wait(PATIENCE) == 0


@pytest.mark.parametrize("host, reachable_at", [("localhost", ["127.0.0.1"]), ("0.0.0.0", ["127.0.0.1"]),
                                                pytest.param("[::1]", ["[::1]"], marks=needs_ipv6),
                                                pytest.param("[::]", ["[::1]", "127.0.0.1"], marks=needs_ipv6)])
def test_serves_metrics_on_the_configured_address(plant: Plant, host: str, reachable_at: list[str]) -> None:
    port = start(plant, host)
    for address in reachable_at:
        assert SAMPLE in Site(f"{address}:{port}").request("/metrics")[1]
