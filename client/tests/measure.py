"""Measures what mesh-connect adds to a round trip, its memory, and what a lost door costs. Usage: measure.py PROGRAM"""

import hashlib
import multiprocessing
import random
import re
import socket
import statistics
import sys
import tempfile
import time
import types
from pathlib import Path

from fakes import PREAMBLE, Server, read
from game import Scene, connect, echo, wait_for
from world import World

PACKET = bytes(32)
GRF_SIZE = 3 << 30


class EchoDoor(Server):
    """Does the same work with and without a tunnel: it returns each read, with the kinds of a door's frames."""

    def serve(self, connection):
        is_tunnel = connection.recv(8, socket.MSG_PEEK) == PREAMBLE
        if is_tunnel:
            read(connection, 46)
            connection.sendall(b"\x81\x19\0\0\0\1" + bytes(range(1, 25)))
        while data := bytearray(connection.recv(4096)):
            at = 0
            while is_tunnel and at < len(data):
                data[at] = 0x80 + data[at] if data[at] in (2, 3) else 0xEE
                at += 5 + data[at + 1]
            connection.sendall(data)


def run_echo_door(ports):
    ports.put(EchoDoor().port)
    time.sleep(3600)


def round_trips(connections, count):
    """Takes turns, with a pause as between a game's packets. Returns sorted milliseconds for each connection."""
    times = [[] for _ in connections]
    for _ in range(count):
        for connection, samples in zip(connections, times):
            time.sleep(0.002)
            start = time.perf_counter()
            echo(connection, PACKET)
            samples.append((time.perf_counter() - start) * 1000)
    return [sorted(samples) for samples in times]


def print_latency(title, direct, proxied):
    for name, index in (("median", len(direct) // 2), ("p99", len(direct) * 99 // 100)):
        print(
            f"{title}, {name}: direct {direct[index]:.3f} ms, mesh-connect {proxied[index]:.3f} ms, "
            f"added {proxied[index] - direct[index]:.3f} ms"
        )


def print_memory(title, scene):
    status = Path(f"/proc/{scene.process.pid}/status").read_text()
    peak, private = (int(re.search(rf"{key}:\s+(\d+)", status)[1]) * 1024 / 1e6 for key in ("VmHWM", "RssAnon"))
    print(f"{title}: peak resident {peak:.1f} MB, private now {private:.1f} MB")


def largest_world(folder):
    """Lists a sparse GRF file, and as many small files as a world may."""
    source, digest = random.Random(1), hashlib.blake2b(digest_size=32)
    with open(folder / "data.grf", "wb") as grf:
        grf.truncate(GRF_SIZE)
    for _ in range(GRF_SIZE >> 20):
        digest.update(bytes(1 << 20))
    files = {source.randbytes(19).hex(): b"" for _ in range(8191)}
    for name in files:
        (folder / name).touch()
    return World(files=files | {"data.grf": (GRF_SIZE, digest.digest())})


def measure(scene, door_port):
    mesh = scene.serve(largest_world(scene.folder))
    scene.char.doors.append(types.SimpleNamespace(port=door_port))
    scene.start()
    pair = [connect(("127.0.0.1", door_port)), scene.enter(3)]
    print_latency("Round trip", *round_trips(pair, 3000))
    print_memory("One client", scene)

    game = scene.enter()
    scene.expect("Verified world")
    start = time.monotonic()
    print_latency("During the file check", *round_trips(pair, 500))
    assert "File check" not in "".join(scene.lines), "the check ended before the measurement"
    assert scene.expect(r"File check (\w+)", 600)[1] == "passed"
    print(f"File check of 3 GiB in 8,192 files: {time.monotonic() - start:.1f} s")
    print_memory("After the largest file list", scene)

    for is_silent in (False, True):
        costs = []
        for _ in range(10):
            time.sleep(1 + random.random() / 4)
            door = mesh.sessions[0].tunnel.door
            start = time.perf_counter()
            door.is_frozen = is_silent
            if not is_silent:
                door.drop()
            echo(game, PACKET)
            costs.append((time.perf_counter() - start) * 1000)
            door.is_frozen = False
        title = "Door silent" if is_silent else "Door closed"
        print(f"{title}: median {statistics.median(costs):.0f} ms, longest {max(costs):.0f} ms")

    games = [scene.enter(index % 3) for index in range(18)]
    wait_for(lambda: sum(len(door.connections) for door in mesh.doors) == 2 * (len(games) + 1))
    print_memory("20 clients", scene)


def main(program):
    random.seed(1)
    ports = multiprocessing.Queue()
    multiprocessing.Process(target=run_echo_door, args=(ports,), daemon=True).start()
    with tempfile.TemporaryDirectory() as folder:
        scene = Scene([program], Path(folder))
        try:
            measure(scene, ports.get())
        finally:
            scene.close()


if __name__ == "__main__":
    main(sys.argv[1])
