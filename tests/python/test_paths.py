"""Tests the options for redundant networks, and the reported status of each network path to a peer."""

import pathlib
import re
import socket

import pytest
from members import Plant

import quorate


def bind_udp_on_a_free_port(udp: socket.socket) -> int:
    """Binds `udp` to a port that is free for TCP too, and returns the port."""
    while True:
        with socket.create_server(("", 0)) as tcp:
            try:
                udp.bind(tcp.getsockname())
            except OSError:
                continue
            return int(tcp.getsockname()[1])


def test_each_network_path_appears_in_the_status_and_in_the_metrics_that_alerts_use(plant: Plant) -> None:
    anna = plant.join("anna", 2)
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        port = bind_udp_on_a_free_port(udp)
    endpoints = [f"tcp://127.0.0.1:{port}", f"tcp://127.0.0.2:{port}"]
    plant.join("bert", 2, listen=f"tcp://0.0.0.0:{port}", advertise=endpoints[0], also_advertise=endpoints[1:], dscp=46,
               security=quorate.Security(trust_network=True))

    def both_up() -> quorate.GroupMetrics | None:
        metrics = anna.metrics()
        return metrics if [path.state for path in metrics.paths] == [quorate.PathState.up] * 2 else None

    metrics = plant.until(both_up)
    assert all(path.round_trip > 0 for path in metrics.paths)
    paths = quorate.Inspector.open(endpoint=anna.status().endpoint).status().paths
    assert [(path.name, path.endpoint) for path in paths] == [("bert", each) for each in endpoints]
    rules = (pathlib.Path(__file__).parents[2] / "packaging/alerts.yml").read_text()
    selectors = re.findall(r"(quorate_path_\w+)(?:\{(.*?)\})?", rules)
    text = quorate.prometheus_text("feeder.A", metrics)
    assert selectors
    assert all(re.search(f'{name}.*endpoint="{endpoints[1]}".*{label}', text) for name, label in selectors)


def test_doctor_and_status_report_a_taken_udp_port(plant: Plant) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        listen = f"tcp://127.0.0.1:{bind_udp_on_a_free_port(udp)}"
        findings = quorate.examine(member=quorate.MemberOptions(listen=listen, beacon=""))
        assert [each.verdict for each in findings if each.check == "udp"] == ["warning"]
        anna = plant.join("anna", 1, listen=listen)
        assert "UDP port" in plant.until(lambda: anna.metrics().datagram_problem)
        findings = quorate.examine(member=quorate.MemberOptions(seeds=[listen], beacon=""))
        assert any("no UDP socket: anna" in each.what for each in findings)


@pytest.mark.parametrize("dscp", [64, 256, -1])
def test_rejects_a_dscp_out_of_range(plant: Plant, dscp: int) -> None:
    with pytest.raises((quorate.Error, ValueError, OverflowError)):
        plant.join("anna", 1, dscp=dscp)
