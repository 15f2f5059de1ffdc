"""An application that embeds the interpreter, as mod_wsgi and uWSGI do."""

import os
import shutil
import signal
import subprocess
import sys
import sysconfig
import urllib.request
from pathlib import Path

import pytest
from members import PATIENCE, Program

# Each argument is one step: "sub" and "again" change the interpreter, and anything else is Python source.
HOST = """
#include <Python.h>
int main(int count, char** steps) {
    Py_Initialize();
    for (int i = 1; i < count; ++i) {
        if (!strcmp(steps[i], "sub")) Py_NewInterpreter();
        else if (!strcmp(steps[i], "again")) Py_Finalize(), Py_Initialize();
        else if (PyRun_SimpleString(steps[i]) != 0) _exit(1);
    }
    return Py_FinalizeEx();
}
"""
USE = "import quorate; client = quorate.Client('site.A', size=1, beacon=''); print(client.create('/a'), flush=True)"


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    folder = sysconfig.get_config_var("LIBDIR")
    library = Path(folder, f"libpython{sysconfig.get_config_var('LDVERSION')}.so")
    if not library.exists():
        pytest.skip(f"this Python cannot be embedded: there is no {library}")
    program = tmp_path_factory.mktemp("host") / "host"
    subprocess.run(["gcc", "-o", program, f"-I{sysconfig.get_path('include')}", library, f"-Wl,-rpath,{folder}",
                    "-Wl,--no-as-needed", library, "-xc", "-"], input=HOST, text=True, check=True)
    environment = {**os.environ, "PYTHONHOME": sys.base_prefix}
    return lambda *steps: subprocess.run([program, *steps], capture_output=True, text=True, timeout=PATIENCE,
                                         env=environment)


def test_works_in_the_main_interpreter(host):
    ran = host(USE)
    assert (ran.returncode, ran.stdout, ran.stderr) == (0, "/a\n", "")


@pytest.mark.parametrize(
    "steps, cause",
    [
        (["sub", USE], "subinterpreter"),
        ([USE, "sub", USE], "subinterpreter"),
        ([USE, "again", USE], "Py_Finalize"),
    ],
)
def test_import_names_the_reason_why_it_cannot_work(host, steps, cause):
    ran = host(*steps)
    error = ran.stderr.splitlines()[-1]
    assert ran.returncode == 1 and error.startswith("ImportError") and cause in error


def test_no_thread_survives_into_the_next_interpreter(host):
    undispatched = "other = quorate.Coordinator(beacon=''); other.join_group('site', 'B', size=1)"
    ran = host(USE, undispatched, "again", "import os; print(len(os.listdir('/proc/self/task')))")
    assert (ran.returncode, ran.stdout) == (0, "/a\n1\n")


SERVICE = """
import os, quorate
before_fork = quorate.Coordinator(beacon="")
print("threads before the fork:", len(os.listdir("/proc/self/task")), flush=True)

def create():
    with quorate.Client("site.A", size=1, beacon="") as client, client.Lock("/lock"):
        return client.create("/a")

def application(environ, respond):
    respond("200 OK", [])
    for call in (before_fork.dispatch, create):
        try: yield f"{call()}\\n".encode()
        except quorate.Error as error: yield f"{error}\\n".encode()
"""


@pytest.mark.forks
@pytest.mark.parametrize("options, outcome", [(["--enable-threads"], "/a"), ([], "start uWSGI with --enable-threads")])
def test_a_uwsgi_worker_runs_or_names_the_missing_option(tmp_path, options, outcome):
    if not (uwsgi := shutil.which(f"uwsgi_python3{sys.version_info.minor}")):
        pytest.skip("script/bootstrap --clients installs uWSGI for the system's Python")
    (tmp_path / "service.py").write_text(SERVICE)
    server = Program(uwsgi, "--http-socket=127.0.0.1:0", "--master", "--die-on-term",
                     f"--wsgi-file={tmp_path / 'service.py'}", *options)
    try:
        address = server.says(r"bound to TCP address (127.0.0.1:\d+)")[1]
        assert server.says(r"threads before the fork: (\d+)")[1] == "1"
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        inherited, own = direct.open(f"http://{address}", timeout=PATIENCE).read().decode().splitlines()
    finally:
        server.end(signal.SIGTERM)
    assert "after fork()" in inherited and own.endswith(outcome)
