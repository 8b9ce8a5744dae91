"""Tests of the real mesh-connect against fake servers. Usage: scenes.py FILTER COMMAND..."""

import concurrent.futures
import os
import pty
import random
import re
import socket
import subprocess
import sys
import tempfile
import threading
import traceback
from pathlib import Path

from fakes import Mesh, PlainServer, read, unpack_address
from game import PATIENCE, Scene, connect, echo, wait_for
from world import MAPS, OPERATOR, Operator, World

FILES = {"data.grf": random.Random(1).randbytes(300_000), "System/é item.lub": b"items", "empty": b""}


def install(folder, files):
    for path, content in files.items():
        (folder / path).parent.mkdir(exist_ok=True)
        (folder / path).write_bytes(content)


def cached(scene, *names):
    return all((scene.cache / f"{MAPS[name][0].hex()}.map").exists() for name in names)


def test_plays_shows_its_status_and_says_bye(scene):
    mesh = scene.serve(host="localhost")
    scene.start()
    with scene.enter() as game:
        scene.expect(r"prontera on host aa000000, ping \d+ ms, \w+, door d000000\d, spare ready")
        scene.expect("Support: help@example.org")
        echo(game, bytes(range(256)))
        game.sendall(b"last words")
    wait_for(lambda: mesh.sessions[0].has_said_bye)
    assert mesh.sessions[0].stream.endswith(b"last words")
    wait_for(lambda: not any(door.connections for door in mesh.doors))


def test_loses_no_byte_while_each_door_dies_in_turn(scene):
    mesh, source = scene.serve(doors=5), random.Random(2)
    scene.start()
    game = scene.enter()
    for _ in range(4):
        door, parts = mesh.sessions[0].tunnel.door, [source.randbytes(source.randint(1, 300)) for _ in range(60)]
        for index, part in enumerate(parts):
            game.sendall(part)
            if index == 30:
                door.kill()
        assert read(game, sum(map(len, parts))) == b"".join(parts)
        assert mesh.sessions[0].tunnel.door is not door


def test_leaves_a_silent_door_even_if_the_next_declines_at_first(scene):
    mesh = scene.serve(doors=2)
    scene.start()
    game = scene.enter()
    mesh.refusals += [3, 5, 3]
    mesh.sessions[0].tunnel.door.is_frozen = True
    echo(game, b"sent into the void")
    scene.expect("Resumed at door")
    assert not mesh.refusals


def test_resumes_at_the_only_door(scene):
    mesh = scene.serve(doors=1)
    scene.start()
    game = scene.enter()
    mesh.doors[0].drop()
    echo(game, b"again")


def test_disconnects_the_game_when_the_ticket_is_refused(scene):
    mesh = scene.serve()
    scene.start()
    game = scene.enter()
    scene.expect("Support:")
    mesh.refusals += [2, 2, 2]
    mesh.sessions[0].tunnel.door.kill()
    assert game.recv(1) == b""
    scene.expect(r"Error: .*ticket was refused.*\n.*For help: help@example.org")


def test_delivers_everything_to_a_game_that_reads_late(scene):
    mesh, data = scene.serve(), random.Random(3).randbytes(1 << 20)
    scene.start()
    game = scene.enter()
    tunnel = mesh.sessions[0].tunnel

    def flood():
        with mesh.lock:
            for _ in range(12):
                tunnel.send(0x82, data)
            tunnel.end(0x89, b"\1")

    threading.Thread(target=flood, daemon=True).start()
    with connect(scene.choose()):
        assert all(read(game, len(data)) == data for _ in range(12)) and game.recv(1) == b""


def test_follows_a_transfer(scene):
    mesh = scene.serve()
    scene.start()
    game = scene.enter()
    with mesh.lock:
        mesh.sessions[0].tunnel.transfer(mesh.doors[2])
    packet = read(game, 156)
    address = unpack_address(packet[22:])
    assert packet.startswith(b"\xc7\x0aizlude.gat") and address[1] != mesh.doors[2].port
    game.close()
    with connect(address) as game:
        echo(game, b"second login")
        assert mesh.sessions[1].tunnel.door is mesh.doors[2] and mesh.sessions[1].key != mesh.sessions[0].key


def test_keeps_twenty_game_clients_apart(scene):
    mesh = scene.serve()
    scene.start()
    games = [connect(address) for address in [scene.choose(index % 3) for index in range(20)]]
    for index, game in enumerate(games):
        echo(game, b"login %d" % index)
    mesh.doors[0].kill()
    for index, game in enumerate(games):
        echo(game, b"step %d" % index)
    assert [bytes(it.stream) for it in mesh.sessions] == [b"login %dstep %d" % (it, it) for it in range(20)]
    wait_for(lambda: sum(len(door.connections) for door in mesh.doors) == 40)


def test_connects_directly_to_a_server_without_tunnels(scene):
    scene.serve()
    scene.servers.append(PlainServer())
    scene.char.doors[0] = scene.servers[-1]
    scene.start()
    with scene.enter():
        scene.expect("direct connection to 127.0.0.1:[0-9]+, no failover")


def test_names_what_cannot_be_reached(scene):
    mesh = scene.serve()
    scene.start()
    status, output = scene.run("--listen", f"127.0.0.1:{scene.port}")
    assert status == 69 and "Cannot listen" in output
    address = scene.choose()
    # A bound port refuses connections, and no other test can take it.
    for server, local, message in (
        (mesh.doors[0], address, "door"),
        (scene.login, ("127.0.0.1", scene.port), "login-server"),
    ):
        server.kill()
        with socket.socket() as placeholder:
            placeholder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            placeholder.bind(("127.0.0.1", server.port))
            with connect(local) as game:
                assert game.recv(1) == b""
        scene.expect(f"Cannot reach the {message} at 127.0.0.1:{server.port}: the connection was refused")


def test_prefetches_neighbours_and_replaces_damaged_cache_files(scene):
    mesh = scene.serve(doors=2)
    mesh.doors[1].rate_limited = 1
    scene.start()
    with scene.enter():
        wait_for(lambda: cached(scene, "prontera", "prt_fild08", "prt_in"))
        assert not cached(scene, "izlude")
        scene.expect("spare ready")
        mesh.place("prt_fild08")
        wait_for(lambda: cached(scene, "izlude"))
        assert mesh.fetches[-1] == (mesh.doors[1], MAPS["izlude"][0], False)
    scene.stop()
    address, content = MAPS["izlude"]
    damaged = scene.cache / f"{address.hex()}.map"
    damaged.write_bytes(content[:-20])
    (scene.cache / f"{mesh.world.root.hex()}.world").write_bytes(bytes(2 << 20))
    mesh.fetches.clear()
    scene.start()
    with scene.enter():
        scene.expect("cached map izlude is damaged")
        wait_for(lambda: cached(scene, "izlude"))
    assert damaged.read_bytes() == content and [it[1] for it in mesh.fetches] == [mesh.world.root, address]


def test_fetches_a_damaged_download_from_another_door(scene):
    mesh, world, (address, content) = scene.serve(doors=2), World(8), MAPS["izlude"]
    mesh.doors[1].damaged = {world.root, address}
    scene.start()
    with scene.enter():
        # Until the spare is ready, a download may use the first door.
        scene.expect("spare ready")
        mesh.publish(world)
        scene.expect("sent a damaged world")
        wait_for((scene.cache / f"{world.root.hex()}.world").exists)
        mesh.place("prt_fild08")
        scene.expect("sent a damaged map izlude")
        wait_for(lambda: cached(scene, "izlude"))
    assert (scene.cache / f"{address.hex()}.map").read_bytes() == content


def test_plays_without_a_cache_or_a_catalogue(scene):
    scene.serve(World(catalogue=False))
    scene.cache.write_text("a file in the folder's place")
    scene.start()
    with scene.enter() as game:
        scene.expect("Cannot write to the cache folder(.|\n)*no client catalogue")
        echo(game, b"still playing")


def test_reports_the_file_check_and_repeats_it(scene):
    mesh = scene.serve(World(files=FILES))
    install(scene.folder, FILES)
    scene.start()
    with scene.enter():
        scene.expect("File check passed: 3 of 3")
        wait_for(lambda: any(report[4:] == (1, 0, 7) for report in mesh.reports))
        mesh.publish(World(8, FILES | {"new.grf": b"patch"}))
        scene.expect("new.grf is missing")
        wait_for(lambda: any(report[4:] == (2, 1, 8) for report in mesh.reports))
    install(scene.folder, {"new.grf": b"patch"})
    with scene.enter():
        scene.expect("File check passed: 4 of 4")
    scene.stop()
    assert scene.run("--check")[0] == 0
    install(scene.folder, {"data.grf": FILES["data.grf"][:-1] + b"!"})
    status, output = scene.run("--check")
    assert status == 1 and "data.grf differs" in output and "For help: help@example.org" in output


def test_checks_each_game_of_a_login_server_against_its_own_list(scene):
    other = Operator(b"other")
    first, second = scene.serve(World(files=FILES)), Mesh(World(files={"low.grf": b"x"}, operator=other), 1)
    scene.servers += second.doors
    scene.char.doors[1] = second.doors[0]
    install(scene.folder, FILES)
    scene.start("--operator-key", OPERATOR.key.hex(), "--operator-key", other.key.hex())
    with scene.enter() as game:
        wait_for(lambda: any(report[4:] == (1, 0, 7) for report in first.reports))
        with scene.enter(slot=1):
            wait_for(lambda: any(report[4:] == (2, 1, 7) for report in second.reports))
        echo(game, b"still playing")
    assert all(report[4] != 2 for report in first.reports) and all(report[4] != 1 for report in second.reports)


def test_checks_nothing_outside_the_game_folder(scene):
    game = scene.folder / "game"
    install(scene.folder, {"secret": b"secret", "game/Data.GRF": b"grf"})
    unsafe = ["../secret", str(scene.folder / "secret"), "..\\secret", "a/../../secret", "C:secret", "nul.txt", ""]
    if scene.program[0] != "wine":  # Wine hides the links of its host.
        (game / "link").symlink_to("../secret")
        (game / "up").symlink_to("..")
        unsafe += ["link", "up/secret"]
    os.mkfifo(game / "pipe")
    mesh = scene.serve(
        World(files=dict.fromkeys(unsafe, b"secret") | {"data.grf": b"grf", "pipe": b"x"}, contact="\x1b[2Jé")
    )
    status, output = scene.run("--check", f"--door=127.0.0.1:{mesh.doors[0].port}", "--game-dir", str(game))
    assert status == 1 and output.count("leads outside") == len(unsafe) and "Support: ?[2Jé" in output
    assert f"failed for {len(unsafe) + 1} of {len(unsafe) + 2}" in output


def test_rejects_an_older_world(scene):
    mesh = scene.serve(World(9, FILES))
    install(scene.folder, FILES)
    check = ["--check", "--door", f"127.0.0.1:{mesh.doors[0].port}"]
    assert scene.run(*check)[0] == 0
    next(scene.cache.glob("*.world")).unlink()
    mesh.publish(World(8, FILES))
    status, output = scene.run(*check)
    assert status == 69 and "Rejected world 8: it is older than world 9" in output


def test_rejects_a_foreign_world_until_its_key_is_given(scene):
    other = Operator(b"other")
    mesh = scene.serve(World(files={"mesh": b""}, operator=other))
    check = ["--check", "--door", f"127.0.0.1:{mesh.doors[0].port}"]
    status, output = scene.run(*check)
    assert status == 69 and "not signed by a known operator key" in output and "Support" not in output
    assert scene.run(*check, "--operator-key", "11" * 32, "--operator-key", other.key.hex())[0] == 1


def test_explains_bad_flags(scene):
    scene.serve()
    for flags, expected, message in (
        (["--listen", "0.0.0.0:6900", "--show-settings"], 64, "must be a loopback address"),
        (["--server"], 64, "needs a value"),
        (["--sever", "x"], 64, "unknown option"),
        (["--config", str(scene.folder / "absent")], 78, "No such file"),
        (["--check"], 69, "No door is known yet"),
    ):
        status, output = scene.run(*flags)
        assert status == expected and message in output, flags


def test_posix_plays_on_while_its_terminal_is_stopped(scene):
    mesh = scene.serve()
    terminal, child = pty.openpty()
    process = subprocess.Popen(scene.command(), stdin=child, stdout=child)
    threading.Thread(target=lambda: copy_terminal(terminal, scene.lines), daemon=True).start()
    try:
        scene.port = int(scene.expect(r"Listening on 127.0.0.1:(\d+)")[1])
        game = scene.enter()
        scene.expect(r"\rprontera on host aa000000, ping \d+ ms")
        os.write(terminal, b"\x13")
        mesh.sessions[0].tunnel.door.kill()
        echo(game, b"nobody reads the messages")
        os.write(terminal, b"\x11")
        scene.expect("Resumed at door")
    finally:
        process.kill()
        process.wait(PATIENCE)
        os.close(child)


def copy_terminal(terminal, lines):
    try:
        while True:
            lines.append(os.read(terminal, 4096).decode())
    except OSError:
        os.close(terminal)


def run(name, program):
    with tempfile.TemporaryDirectory(prefix="mesh connect ") as folder:
        scene = Scene(program, Path(folder))
        try:
            try:
                globals()[name](scene)
            finally:
                scene.close()
        except Exception as error:  # noqa: BLE001
            line = [it.lineno for it in traceback.extract_tb(error.__traceback__) if it.filename == __file__][-1]
            return f"failed: {name}, line {line}: {error!r}\n{traceback.format_exc()}{''.join(scene.lines)}"
    return f"passed: {name}"


def main(pattern, *program):
    names = [name for name in globals() if name.startswith("test_") and re.search(pattern, name)]
    # The fakes assert on their own threads.
    faults = []
    threading.excepthook = lambda fault: faults.append("".join(traceback.format_exception(fault.exc_value)))
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        results = list(pool.map(lambda name: run(name, list(program)), names))
    results += [f"failed: a fake server\n{fault}" for fault in faults]
    print("\n".join(results))
    return any(result.startswith("failed") for result in results)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
