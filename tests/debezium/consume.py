"""Runs an embedded Debezium with the properties in its arguments, and prints each event as one line."""

import sys

from pydbzengine import BasePythonChangeHandler, DebeziumJsonEngine


class Printer(BasePythonChangeHandler):
    def handleJsonBatch(self, records):
        for record in records:
            print(record.value(), flush=True)


properties = dict(argument.split("=", 1) for argument in sys.argv[1:])
DebeziumJsonEngine(properties=properties, handler=Printer()).run()
