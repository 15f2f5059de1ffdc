"""A Modbus TCP device that prints the registers of each write as one line.

Usage: device.py ADDRESS"""

import sys

from pymodbus.datastore import ModbusSequentialDataBlock, ModbusServerContext, ModbusSlaveContext
from pymodbus.server import StartTcpServer


class Registers(ModbusSequentialDataBlock):
    def setValues(self, address, values):
        super().setValues(address, values)
        print(*values, flush=True)


StartTcpServer(context=ModbusServerContext(ModbusSlaveContext(hr=Registers(0, [0] * 16), zero_mode=True)),
               address=(sys.argv[1], 502))
