"""Runs mesh-connect in front of the fakes, and plays the game client."""

import re
import socket
import struct
import subprocess
import threading
import time

from fakes import CharServer, LoginServer, Mesh, read, unpack_address
from world import OPERATOR, World

PATIENCE = 30


def wait_for(condition):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.02)
    return result


def connect(address):
    assert address[0] == "127.0.0.1"
    connection = socket.create_connection(address, timeout=PATIENCE)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def echo(game, data):
    game.sendall(data)
    assert read(game, len(data)) == data


class Scene:
    """`program` is the command that starts mesh-connect. `folder` is the game's."""

    def __init__(self, program, folder):
        self.program, self.folder, self.cache = program, folder, folder / "cache é"
        self.process = self.reader = self.mesh = self.port = None
        self.servers, self.lines = [], []

    def serve(self, world=None, doors=3, host="127.0.0.1"):
        self.mesh = Mesh(world or World(), doors)
        self.char = CharServer(list(self.mesh.doors))
        self.login = LoginServer(self.char.port)
        self.servers += [*self.mesh.doors, self.char, self.login]
        self.settings = self.folder / "mesh-connect.conf"
        self.settings.write_text(
            f"server: {host}:{self.login.port}\r\noperator_key: {OPERATOR.key.hex()}\r\n"
            f"listen: 127.0.0.1:0\r\ncache_dir: {self.cache.name}\r\n",
            encoding="utf-8-sig",
        )
        return self.mesh

    def command(self, *flags):
        return [*self.program, "--config", str(self.settings), *flags]

    def run(self, *flags):
        result = subprocess.run(self.command(*flags), capture_output=True, text=True, timeout=PATIENCE, check=False)
        self.lines += [result.stdout, result.stderr]
        assert "Sanitizer" not in result.stderr and "runtime error" not in result.stderr
        return result.returncode, result.stdout + result.stderr

    def start(self, *flags):
        self.lines = []
        self.process = subprocess.Popen(self.command(*flags), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.reader = threading.Thread(target=lambda: [self.lines.append(line) for line in self.process.stdout])
        self.reader.start()
        self.port = int(self.expect(r"Listening on 127.0.0.1:(\d+)")[1])

    def expect(self, pattern):
        return wait_for(lambda: re.search(pattern, "".join(self.lines)))

    def choose(self, slot=0):
        """Logs in, and returns the map address that the game is given."""
        with connect(("127.0.0.1", self.port)) as login:
            login.sendall(b"\x64\0" + bytes(53))
            address = unpack_address(read(login, 224)[64:])
            assert login.recv(1) == b"" and address[1] != self.char.port
        with connect(address) as char:
            char.sendall(struct.pack("<HI", 0x65, 2000001) + bytes(11))
            read(char, 31)
            char.sendall(bytes([0x66, 0, slot]))
            address = unpack_address(read(char, 156)[22:])
        assert address[1] != self.char.doors[slot].port
        return address

    def enter(self, slot=0):
        game = connect(self.choose(slot))
        echo(game, b"map login")
        return game

    def stop(self):
        process, self.process = self.process, None
        if not process:
            return
        process.terminate()
        try:
            status = process.wait(PATIENCE)
        finally:
            process.kill()
            self.reader.join()
        assert status == 0 or self.program[0] == "wine", f"mesh-connect exited with {status}"

    def close(self):
        try:
            self.stop()
        finally:
            for server in self.servers:
                server.kill()
