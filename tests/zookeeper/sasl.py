"""kazoo and Apache's Java client must report a failed SASL login instead of reconnecting forever."""

import pathlib
import queue
import shutil
import subprocess

import servers

try:
    import puresasl  # noqa: F401  kazoo needs it
    from kazoo.client import KazooClient, KazooState, KeeperState
except ImportError:
    servers.skip("kazoo isn't there: apt-get install python3-kazoo python3-pure-sasl")
JARS = servers.find_jars(servers.NEEDED)
if shutil.which("javac") is None or JARS is None:
    servers.skip("Apache's client isn't there: apt-get install libzookeeper-java default-jdk-headless")


def check_kazoo_reports_auth_failed(ensemble):
    client = KazooClient(ensemble.hosts, timeout=20,
                         sasl_options={"mechanism": "DIGEST-MD5", "username": "ann", "password": "secret"})
    # The client closes right after the failure, so only a listener can observe the reason.
    reasons = queue.Queue()
    client.add_listener(lambda state: reasons.put(client.client_state) if state == KazooState.LOST else None)
    client.start_async()
    reason = reasons.get(timeout=30)
    assert reason == KeeperState.AUTH_FAILED, reason


def check_java_client_reports_auth_failed(ensemble):
    login = pathlib.Path(ensemble.folder.name) / "jaas.conf"
    login.write_text('Client { org.apache.zookeeper.server.auth.DigestLoginModule required '
                     'username="ann" password="secret"; };\n')
    subprocess.run(["java", "-cp", JARS, f"-Djava.security.auth.login.config={login}", "SaslLogin.java",
                    ensemble.hosts], check=True)


with servers.Ensemble(1) as alone:
    check_java_client_reports_auth_failed(alone)
    check_kazoo_reports_auth_failed(alone)
