#!/usr/bin/python3
"""A controller that knows nothing about Quorate, and writes to the Modbus device every 20 ms.

SIGUSR1 reloads the set point. After SIGTERM, it keeps writing for RAMP_SECONDS, so a hand-over that does not wait for
it shows up as an overlap or as a missing last write."""

import os
import pathlib
import random
import signal
import socket
import time

from pymodbus.client import ModbusTcpClient

VERSION = 1
RAMP_SECONDS = 3
MACHINE = ["anna", "bert"].index(socket.gethostname())
PROCESS = [os.getpid() % 65536, random.randrange(65536)]  # a process id alone can recur after a reboot


def read_set_point():
    return int(pathlib.Path("/etc/pump.set-point").read_text())


def write(finished):
    assert not device.write_registers(0, [MACHINE, *PROCESS, VERSION, set_point, finished]).isError()


signals = {signal.SIGUSR1, signal.SIGTERM}
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
device = ModbusTcpClient("10.0.0.50", timeout=20)
set_point = read_set_point()
stop_at = float("inf")
while time.monotonic() < stop_at:
    write(finished=0)
    received = signal.sigtimedwait(signals, 0.02)
    if received and received.si_signo == signal.SIGUSR1:
        set_point = read_set_point()
    elif received:
        stop_at = min(stop_at, time.monotonic() + RAMP_SECONDS)
write(finished=1)
