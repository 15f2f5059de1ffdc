"""TLS clients. A client certificate authenticates its holder and is its identity in ACLs. A client without one, or with
another protocol, is rejected without affecting the others.

The certificates are generated with openssl."""

import pathlib
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile

import servers
import wire
from wire import access, data, number


def run(*command):
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def make_certificates(folder):
    """Creates a CA, and a PEM certificate and key for the server and each client. Also exports the server's certificate
    and key as a PKCS #12 file."""
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
        "-subj", "/CN=plant", "-keyout", f"{folder}/plant.key", "-out", f"{folder}/plant.pem")
    for name in ("server", "ann", "bob"):
        run("openssl", "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
            "-subj", f"/O=Plant/CN={name}", "-keyout", f"{folder}/{name}.key", "-out", f"{folder}/{name}.csr")
        run("openssl", "x509", "-req", "-days", "2", "-in", f"{folder}/{name}.csr", "-CA", f"{folder}/plant.pem",
            "-CAkey", f"{folder}/plant.key", "-CAcreateserial", "-out", f"{folder}/{name}.crt")
        with open(f"{folder}/{name}.pem", "w", encoding="ascii") as both:
            for part in ("crt", "key"):
                both.write(open(f"{folder}/{name}.{part}", encoding="ascii").read())
    run("openssl", "pkcs12", "-export", "-in", f"{folder}/server.pem", "-passout", "pass:secret",
        "-out", f"{folder}/server.p12")


def tls_of(folder, name=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(f"{folder}/plant.pem")
    if name is not None:
        context.load_cert_chain(f"{folder}/{name}.pem")
    return context


def is_let_in(port, tls):
    try:
        return wire.Connection(port, tls=tls).session is not None
    except (OSError, ssl.SSLError):
        return False


def check_clients_are_authenticated_by_certificate(folder, port):
    ann = wire.Connection(port, tls=tls_of(folder, "ann"))
    bob = wire.Connection(port, tls=tls_of(folder, "bob"))
    # The request and the response each span several TLS records.
    long_text = "x" * 300_000
    own = access([(31, "x509", "CN=ann,O=Plant")])
    assert ann.call(wire.CREATE, data("/ann") + data(long_text) + own + number(0))["err"] == 0
    assert ann.call(wire.GET_DATA, data("/ann") + b"\0")["data"] == long_text.encode()
    assert bob.call(wire.GET_DATA, data("/ann") + b"\0")["err"] == -102, "it is for Ann alone"
    assert not is_let_in(port, tls_of(folder)), "who has no certificate stays out"
    with socket.create_connection(("127.0.0.1", port)) as stranger:
        stranger.sendall(b"GET / HTTP/1.1\r\n\r\n" * 100)
        stranger.settimeout(30)
        try:
            while stranger.recv(4096):
                pass
        except ConnectionError:
            pass
    assert ann.call(wire.PING) is not None


def check_certificates_are_reloaded(folder):
    port, secure = servers.free_ports(2)
    current, trusted = f"{folder}/current.pem", f"{folder}/trusted.pem"
    shutil.copy(f"{folder}/server.pem", current)
    shutil.copy(f"{folder}/plant.pem", trusted)
    server = servers.Served(f"{folder}/{secure}", port, [
        f"secureClientPort={secure}", f"ssl.keyStore.location={current}", f"ssl.trustStore.location={trusted}",
        "client.certReload=true"])
    log = pathlib.Path(f"{folder}/log")

    def shown_name():
        with tls_of(folder, "ann").wrap_socket(socket.create_connection(("127.0.0.1", secure))) as link:
            return link.getpeercert()["subject"][-1][0][1]

    with log.open("w") as errors:
        server.start(errors)
    try:
        servers.await_serving(lambda: servers.serves(port), server.process)
        earlier = wire.Connection(secure, tls=tls_of(folder, "ann"))
        shutil.copy(f"{folder}/bob.pem", current)
        servers.await_that(lambda: shown_name() == "bob", "the renewed certificate")
        assert earlier.call(wire.PING) is not None

        run("openssl", "x509", "-req", "-days", "-1", "-in", f"{folder}/ann.csr", "-CA", f"{folder}/plant.pem",
            "-CAkey", f"{folder}/plant.key", "-out", f"{folder}/expired.crt")
        for parts, warning in ((["ann.crt", "bob.key"], "cannot use"), (["expired.crt", "ann.key"], "has expired")):
            pathlib.Path(current).write_text("".join(pathlib.Path(folder, part).read_text() for part in parts))
            servers.await_that(lambda: shown_name() == "bob" and warning in log.read_text(), "a warning")
            assert shown_name() == "bob"

        shutil.copy(f"{folder}/server.pem", current)
        shutil.copy(f"{folder}/bob.crt", trusted)
        servers.await_that(lambda: not is_let_in(secure, tls_of(folder, "ann")), "the new trust store")
        shutil.copy(f"{folder}/plant.pem", trusted)
        servers.await_that(lambda: is_let_in(secure, tls_of(folder, "ann")), "the former trust store")
    finally:
        server.stop()


def main():
    if shutil.which("openssl") is None:
        servers.skip("openssl isn't there: apt-get install openssl")
    with tempfile.TemporaryDirectory(prefix="zookeeper_") as folder:
        make_certificates(folder)
        for keys in (["ssl.keyStore.location={}/server.pem"],
                     ["ssl.keyStore.location={}/server.p12", "ssl.keyStore.password=secret"]):
            port, secure = servers.free_ports(2)
            lines = [f"secureClientPort={secure}", "ssl.trustStore.location={}/plant.pem", *keys]
            server = servers.Served(f"{folder}/{secure}", port, [line.format(folder) for line in lines])
            server.run()
            try:
                check_clients_are_authenticated_by_certificate(folder, secure)
                assert is_let_in(port, None), "others go on in clear"
            finally:
                server.stop()
        check_certificates_are_reloaded(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
