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
from members import PATIENCE, Program, free_beacon

# A C program that embeds Python and processes its arguments in order: "sub" creates a subinterpreter, "again" restarts
# the interpreter, and any other argument runs as Python source.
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
def test_import_fails_with_the_cause_in_a_subinterpreter_or_a_restarted_interpreter(host, steps, cause):
    ran = host(*steps)
    error = ran.stderr.splitlines()[-1]
    assert ran.returncode == 1 and error.startswith("ImportError") and cause in error


def test_no_library_thread_survives_an_interpreter_restart(host):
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


def ask_uwsgi(folder, source, *options):
    """Serves `source` as service.py, and returns the server and the lines of its response to one request."""
    if not (uwsgi := shutil.which(f"uwsgi_python3{sys.version_info.minor}")):
        pytest.skip("script/bootstrap --clients installs uWSGI for the system's Python")
    (folder / "service.py").write_text(source)
    server = Program(uwsgi, "--http-socket=127.0.0.1:0", "--master", "--die-on-term", f"--chdir={folder}",
                     "--worker-reload-mercy=5", *options)
    try:
        address = server.says(r"bound to TCP address (127.0.0.1:\d+)")[1]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return server, direct.open(f"http://{address}/first", timeout=PATIENCE).read().decode().splitlines()
    finally:
        server.end(signal.SIGTERM)


@pytest.mark.forks
@pytest.mark.parametrize("options, outcome", [(["--enable-threads"], "/a"), ([], "start uWSGI with --enable-threads")])
def test_a_uwsgi_worker_needs_enable_threads_and_reports_if_it_is_missing(tmp_path, options, outcome):
    server, (inherited, own) = ask_uwsgi(tmp_path, SERVICE, "--wsgi-file=service.py", *options)
    assert server.says(r"threads before the fork: (\d+)")[1] == "1"
    assert "after fork()" in inherited and own.endswith(outcome)


WRITING_SERVICE = """
import quorate

def application(environ, respond):
    respond("200 OK", [])
    with quorate.Coordinator(beacon="") as me:
        group = me.join_group("site", "A", size=1)
        # wait() releases the callback while it does not hold the GIL.
        return [group.wait(group.registry().create("/a", done=lambda _: None)).parts[0].path.encode()]
"""


@pytest.mark.forks
def test_works_in_uwsgis_main_interpreter_beside_a_subinterpreter(tmp_path):
    (tmp_path / "other.py").write_text("application = print")
    mounts = "--mount=/first=service.py", "--mount=/second=other.py", "--manage-script-name"
    assert ask_uwsgi(tmp_path, WRITING_SERVICE, "--enable-threads", *mounts)[1] == ["/a"]


TOOZ_SERVICE = """
import atexit, sys, time
sys.modules["eventlet"] = None  # tooz does not need it, and it is slow to import
from tooz import coordination

def start(name):
    coordinator = coordination.get_coordinator(%r, name)
    coordinator.start()
    if name == b"master":
        coordinator.create_group(b"shift").get()
    coordinator.join_group(b"shift").get()
    return coordinator

# uWSGI forks without the GIL, so park the master's threads, which might otherwise hold it at that moment.
sys.setswitchinterval(100)
link = start(b"master")._session().link
link._dispatched.acquire()
while sys._current_frames()[link._thread.ident].f_code.co_name != "__enter__":
    time.sleep(0.01)

def application(environ, respond):
    respond("200 OK", [])
    members = start(b"worker").get_members(b"shift").get()
    # Reading the frames of the master's threads crashes only sometimes, so report the attempt.
    sys.addaudithook(lambda event, _: event == "sys._current_frames" and members.add(b"(read stale frames)"))
    atexit._run_exitfuncs()
    return [b" ".join(sorted(members))]
"""


@pytest.mark.forks
def test_a_uwsgi_worker_uses_neither_the_tooz_member_nor_the_threads_of_its_master(tmp_path):
    pytest.importorskip("tooz")
    source = TOOZ_SERVICE % f"quorate://site?beacon={free_beacon()}&peer_timeout_ms=5000"
    assert ask_uwsgi(tmp_path, source, "--wsgi-file=service.py", "--enable-threads")[1] == ["master worker"]
