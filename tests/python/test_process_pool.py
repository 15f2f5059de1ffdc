"""Forked pool workers must not keep a member's port or data directory in use after their parent crashes."""

import os
import signal
import sys
from pathlib import Path

import pytest
from members import Program, until

import quorate

CRASHING = """
import multiprocessing, os, sys, time, quorate
from members import until
me = quorate.Coordinator(beacon="", listen="tcp://127.0.0.1:0")
options = quorate.MemberOptions(beacon="", listen="tcp://127.0.0.1:0", data_dir=sys.argv[1])
group = me.join_group("feeder", "A", quorate.GroupSpec(size=1, durable=True), options)
until(group.am_leader, me)
def work(_):
    os.write(1, f"worker {os.getpid()} of {group_endpoint}\\n".encode())
    os.close(1), os.close(2)
    time.sleep(60)
group_endpoint = group.status().endpoint
multiprocessing.get_context("fork").Pool(1).map(work, [0])
"""


@pytest.mark.forks
def test_a_member_restarts_on_its_port_and_directory_while_an_orphaned_worker_runs(tmp_path: Path) -> None:
    program = Program(sys.executable, "-c", CRASHING, tmp_path)
    try:
        worker, endpoint = program.says(r"worker (\d+) of (\S+)\n").groups()
    finally:
        program.process.kill()
    try:
        program.status()
        options = quorate.MemberOptions(beacon="", listen=endpoint, data_dir=str(tmp_path))
        with quorate.Coordinator(beacon="") as me:
            until(me.join_group("feeder", "A", quorate.GroupSpec(size=1, durable=True), options).am_leader, me)
    finally:
        os.kill(int(worker), signal.SIGKILL)  # fails if the worker has not outlived the restart
