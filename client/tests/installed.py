"""Tests of C++ programs that were built against the installed library. Usage: installed.py EXAMPLE MOVER"""

import subprocess
import sys
import tempfile

from fakes import Mesh
from game import PATIENCE, wait_for
from world import OPERATOR, World


def the_example_resumes_and_follows_a_transfer(mesh, example):
    with subprocess.Popen([example, f"127.0.0.1:{mesh.doors[0].port}", "hello"], stdout=subprocess.PIPE) as game:
        try:
            assert game.stdout.read(5) == b"hello"
            mesh.doors[0].kill()
            wait_for(lambda: mesh.sessions[0].tunnel.door is not mesh.doors[0])
            with mesh.lock:
                mesh.sessions[0].tunnel.send(0x82, b"before")
                mesh.sessions[0].tunnel.transfer(mesh.doors[2])
            output = game.stdout.read(6 + 156 + 5)
            assert output.startswith(b"before\xc7\x0a") and output.endswith(b"hello")
            with mesh.lock:
                mesh.sessions[1].tunnel.end(0x89, b"\1")
            assert game.wait(PATIENCE) == 0
        finally:
            game.kill()


def the_class_moves_reports_and_reads_a_map(mesh, mover):
    with tempfile.TemporaryDirectory() as cache:
        command = [mover, f"127.0.0.1:{mesh.doors[0].port}", str(mesh.doors[2].host), cache]
        output = subprocess.run(
            command, input=OPERATOR.key, stdout=subprocess.PIPE, timeout=PATIENCE, check=True
        ).stdout
    assert output == b"200 150" and mesh.sessions[0].tunnel.door is mesh.doors[2]
    wait_for(lambda: mesh.sessions[0].has_said_bye and mesh.reports[-1][3] == 1)


for test, program in zip(
    (the_example_resumes_and_follows_a_transfer, the_class_moves_reports_and_reads_a_map), sys.argv[1:]
):
    test(Mesh(World(), 3), program)
    print(f"passed: {test.__name__}")
