"""Tests the formats of key stores and trust stores, and the authorities that the server names.

Usage: key_stores.py CHECK, which names one of the functions in CHECKS."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import servers
from certificates import certificate, join, pkcs12, serving, showing
from tls import is_let_in, run

PASSWORDS = ["ssl.keyStore.password=secret", "ssl.trustStore.password=secret"]
BCPROV = "/usr/share/java/bcprov.jar"
QUICK_JAVA = {**os.environ, "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1"}


def refusal(keys: str, trusted: str) -> str:
    """Returns the message with which the server refuses to start."""
    port, secure = servers.free_ports(2)
    pathlib.Path("refused.cfg").write_text("\n".join([
        f"dataDir={os.getcwd()}/refused", f"clientPort={port}", "clientPortAddress=127.0.0.1",
        f"secureClientPort={secure}", "secureClientPortAddress=127.0.0.1", f"ssl.keyStore.location={keys}",
        f"ssl.trustStore.location={trusted}", *PASSWORDS, ""]))
    ended = subprocess.run([os.environ["QUORATE"], "serve", "refused.cfg"], capture_output=True, text=True, timeout=60)
    assert ended.returncode != 0
    return ended.stderr


def expect_served(keys: str, trusted: str) -> None:
    with serving(*PASSWORDS, keys=keys, trusted=trusted) as (_, secure):
        assert is_let_in(secure, showing("server.pem")), (keys, trusted)


def keytool(*arguments: str) -> None:
    subprocess.run(["keytool", "-noprompt", *arguments], check=True, env=QUICK_JAVA)


def convert_as_advised(keys: str, trusted: str, reason: str) -> None:
    message = refusal(keys, trusted)
    assert reason in message, message
    command = re.findall("`(.*)`", message)[0]
    if command.startswith("openssl"):
        command += " -passin pass:secret -passout pass:secret"
    subprocess.run(command, shell=True, check=True, input=b"secret\n" * 3, env=QUICK_JAVA, start_new_session=True)


def reads_key_stores_by_their_contents() -> None:
    pkcs12("keys.jks", "server.pem", "secret")
    pkcs12("trusted", "root.crt", "secret", "-nokeys")
    expect_served("keys.jks", "trusted")
    run("openssl", "pkcs8", "-topk8", "-in", "server.key", "-passout", "pass:secret", "-out", "sealed.key")
    join("text.p12", "sealed.key", "server.crt", "root.crt")
    expect_served("text.p12", "text.p12")

    pkcs12("other.p12", "server.pem", "another")
    join("mixed.pem", "server.crt", "root.key")
    pathlib.Path("cut.pem").write_text(pathlib.Path("root.crt").read_text() + "-----BEGIN CERTIFICATE-----\nAAAA\n")
    for keys, trusted, reason in (("other.p12", "root.crt", "the password is wrong"),
                                  ("trusted", "root.crt", "no private key"), ("mixed.pem", "root.crt", "mismatch"),
                                  ("absent", "root.crt", "No such file"), ("/dev/zero", "root.crt", "exceeds"),
                                  ("server.pem", "root.key", "no certificate"), ("server.pem", "cut.pem", "cut.pem")):
        assert reason in (message := refusal(keys, trusted)), message


def names_the_commands_that_convert_key_stores() -> None:
    if not shutil.which("keytool") or not os.path.exists(BCPROV):
        servers.skip("keytool or Bouncy Castle is missing: apt-get install default-jdk-headless libbcprov-java")
    pkcs12("source.p12", "server.pem", "secret")
    bouncy = ["-providerpath", BCPROV, "-providerclass", "org.bouncycastle.jce.provider.BouncyCastleProvider"]
    for kind in "JKS", "BCFKS":
        # As in many guides, one file holds the key and the trusted authority.
        store = f"o'brien;{kind}"
        keytool("-importcert", *bouncy, "-file", "root.crt", "-storetype", kind, "-keystore", store,
                "-storepass", "secret")
        keytool("-importkeystore", *bouncy, "-srckeystore", "source.p12", "-srcstorepass", "secret",
                "-deststoretype", kind, "-destkeystore", store, "-deststorepass", "secret")
        assert kind in refusal("server.pem", store)
        convert_as_advised(store, "root.crt", f"its format is {kind}")
        expect_served(store + ".p12", store + ".p12")

    pkcs12("java8", "server.pem", "secret", "-legacy")
    convert_as_advised("java8", "root.crt", "cannot decrypt")
    expect_served("java8.p12", "root.crt")
    run("openssl", "pkcs8", "-topk8", "-v1", "PBE-MD5-DES", "-provider", "default", "-provider", "legacy",
        "-in", "server.key", "-passout", "pass:secret", "-out", "des.key")
    join("des.pem", "des.key", "server.crt")
    convert_as_advised("des.pem", "root.crt", "cannot decrypt")
    expect_served("des.pem.p12", "root.crt")


def authorities(trusted: str) -> list[str]:
    """Returns the common names that a server with this trust store sends, in both versions of TLS."""
    lists = []
    with serving(trusted=trusted) as (_, secure):
        for version in "-tls1_2", "-tls1_3":
            printed = subprocess.check_output(["openssl", "s_client", version, "-cert", "server.pem", "-connect",
                                               f"127.0.0.1:{secure}"], stdin=subprocess.DEVNULL, text=True)
            lists.append(re.findall(r"^CN ?= ?(\w+)$", printed, re.MULTILINE))
    assert lists[0] == lists[1], lists
    return lists[0]


def names_the_trusted_authorities() -> None:
    certificate("plant", "/CN=plant", "root", is_ca=True)
    join("both.pem", "root.crt", "plant.crt")
    assert authorities("both.pem") == ["root", "plant"]
    assert authorities("server.crt") == ["root"], "a client selects its certificate by the issuer"
    certificate("long", "/OU=unit" * 60, is_ca=True)
    join("many.pem", "root.crt", *["long.crt"] * 100)
    assert authorities("many.pem") == []


CHECKS = {check.__name__: check for check in (
    reads_key_stores_by_their_contents, names_the_commands_that_convert_key_stores, names_the_trusted_authorities)}


def main(check: str) -> None:
    if shutil.which("openssl") is None:
        servers.skip("openssl is missing: apt-get install openssl")
    os.environ["QUORATE"] = os.path.abspath(os.environ["QUORATE"])
    with tempfile.TemporaryDirectory(prefix="zookeeper_") as folder:
        os.chdir(folder)
        certificate("root", "/CN=root", is_ca=True)
        certificate("server", "/CN=server", "root")
        CHECKS[check]()


if __name__ == "__main__":
    main(sys.argv[1])
