"""Runs a release with one web server for each database, and sends it requests."""

import json
import secrets
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from urllib.parse import urlencode

from postgres import NODES
from processes import Server, say, wait

PAUSE_SECONDS = 0.1


class Client:
    """Sends requests to one server, and never retries."""

    def __init__(self, version, node, port):
        self.version, self.node, self.port, self.served = version, node, port, 0

    def request(self, method, path, body=None, headers=None, status=200):
        time.sleep(PAUSE_SECONDS)
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            text = response.read().decode()
        assert response.status == status, f"release {self.version} on {self.node}: {method} {path} got {response.status}\n{text[:1000]}"
        self.served += 1
        return text

    def json(self, method, path, body=None, status=200, headers=None):
        headers = {"Content-Type": "application/json", **(headers or {})}
        return json.loads(self.request(method, path, body and json.dumps(body), headers, status) or "null")

    def submit(self, path, fields, headers):
        """Posts a form, and expects a redirect."""
        self.request("POST", path, urlencode(fields), {"Content-Type": "application/x-www-form-urlencoded", **headers}, status=302)


class Release:
    """A release that is under traffic from each `start` to the next `stop`."""

    def __init__(self, application, version, user, ports, records):
        self.application, self.version, self.user = application, version, user
        self.clients = [Client(version, node, next(ports)) for node in NODES]
        #: The key and text of all records, by node and by the version that wrote them. Both releases share it.
        self.records = records
        self.rounds = 0
        self.running = ExitStack()
        self.traffic = None

    def start(self):
        for server in [self.start_server(client) for client in self.clients]:
            wait(f"release {self.version} starts", server.is_ready)
        stopping = threading.Event()
        self.traffic = self.running.enter_context(ThreadPoolExecutor()).submit(self.send, stopping)
        self.running.callback(stopping.set)
        self.serve()

    def start_server(self, client):
        application = self.application
        command = application.serve_command(self.version, application.postgres.url(self.user, client.node), client.port)
        server = Server(command, client.port, application.folder / f"{self.version}-{client.node}.log", cwd=application.folder)
        self.running.callback(server.stop)
        return server

    def send(self, stopping):
        while not stopping.is_set():
            for client in self.clients:
                text = "t" + secrets.token_hex(8)
                by_version = self.records[client.node]
                by_version[self.version].append((self.application.write(client, text), text))
                for records in by_version.values():
                    if records:
                        self.application.verify(client, *records[-1])
            self.rounds += 1

    def serve(self):
        """Waits for at least one whole round of requests to all databases. Raises the error of a failed request."""
        goal = self.rounds + 2
        wait(f"release {self.version} serves requests", lambda: self.rounds >= goal or self.traffic.done())
        if self.traffic.done():
            self.traffic.result()
        say(f"release {self.version} has served {self.served()} requests")

    def verify_all_records(self):
        def verify(client):
            for records in self.records[client.node].values():
                for key, text in records.copy():
                    self.application.verify(client, key, text)

        with ThreadPoolExecutor() as threads:
            list(threads.map(verify, self.clients))

    def served(self):
        return sum(client.served for client in self.clients)

    def stop(self):
        self.running.close()
        self.traffic.result()
