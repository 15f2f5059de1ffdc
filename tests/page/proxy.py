"""nginx as a reverse proxy on the loopback, with its default settings."""

import re
import shutil
import socket
import subprocess
from pathlib import Path

import pytest
from plant import PATIENCE, Page, Site, until

NGINX = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")


def documented_location(page: Page) -> str:
    """Returns the nginx location block from docs/how-to/page.md, adapted to the address of `page`."""
    manual = (Path(__file__).parents[2] / "docs/how-to/page.md").read_text()
    return re.findall(r"```nginx\n(.*?)```", manual, re.DOTALL)[0].replace("127.0.0.1:8800", page.address)


class Nginx(Site):
    def __init__(self, folder: Path) -> None:
        if not NGINX:
            pytest.skip("needs nginx")
        self.folder = folder
        # This socket keeps other tests from receiving the port. It does not listen, so nginx can still bind it.
        self.reservation = socket.socket()
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reservation.bind(("127.0.0.1", 0))
        self.port = self.reservation.getsockname()[1]
        self.process: "subprocess.Popen[bytes] | None" = None
        super().__init__(f"127.0.0.1:{self.port}")

    def start(self, locations: str, tls: bool = False) -> None:
        """Starts nginx with the given location blocks, and with `self.folder` as its document root."""
        if tls:
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                            "-subj", "/CN=scada.example", "-keyout", "tls.key", "-out", "tls.pem"],
                           cwd=self.folder, check=True, capture_output=True)
            locations += " ssl_certificate tls.pem; ssl_certificate_key tls.key;"
        temporary = " ".join(f"{kind}_temp_path {self.folder};"
                             for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(f"""
            daemon off; master_process off; pid nginx.pid; error_log stderr;
            events {{}}
            http {{
                access_log off; {temporary}
                server {{ listen {self.address} {"ssl http2" if tls else ""}; root {self.folder}; {locations} }}
            }}""")
        self.process = subprocess.Popen([str(NGINX), "-p", self.folder, "-c", "nginx.conf", "-e", "stderr"])
        until(self.accepts)

    def accepts(self) -> bool:
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", self.port)) == 0

    def end(self) -> None:
        self.reservation.close()
        if self.process:
            self.process.kill()
            self.process.wait(PATIENCE)
