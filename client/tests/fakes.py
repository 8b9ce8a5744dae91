"""A login-server, a char-server and doors on loopback. The map-server behind the doors echoes what it gets."""

import contextlib
import hashlib
import socket
import struct
import threading

from world import verify

PREAMBLE = b"\xff\xffMESH\r\n"


def read(connection, size):
    data = b""
    while len(data) < size:
        part = connection.recv(size - len(data))
        if not part:
            raise EOFError
        data += part
    return data


def pack_address(port):
    return socket.inet_aton("127.0.0.1") + struct.pack("<H", port)


def unpack_address(data):
    return socket.inet_ntoa(data[:4]), struct.unpack_from("<H", data, 4)[0]


class Server:
    """Runs `serve` on a thread for each connection."""

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.connections = set()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self.listener.accept()
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.connections.add(connection)
                threading.Thread(target=self.run, args=(connection,), daemon=True).start()

    def run(self, connection):
        with connection, contextlib.suppress(OSError, EOFError):
            self.serve(connection)
        self.connections.discard(connection)

    def serve(self, connection):
        raise NotImplementedError

    def drop(self):
        for connection in list(self.connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def kill(self):
        with contextlib.suppress(OSError):
            self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
        self.drop()


class LoginServer(Server):
    def __init__(self, char_port):
        self.char_port = char_port
        super().__init__()

    def serve(self, connection):
        read(connection, 55)
        connection.sendall(struct.pack("<HH", 0x0AC4, 224) + bytes(60) + pack_address(self.char_port) + bytes(154))


class CharServer(Server):
    """Sends the character of slot n to the nth door."""

    def __init__(self, doors):
        self.doors = doors
        super().__init__()

    def serve(self, connection):
        connection.sendall(read(connection, 17)[2:6] + struct.pack("<HH", 0x006B, 27) + bytes(23))
        door = self.doors[read(connection, 3)[2]]
        connection.sendall(struct.pack("<HI16s", 0x0AC5, 1, b"prontera.gat") + pack_address(door.port) + bytes(128))
        connection.recv(1)


class PlainServer(Server):
    def serve(self, connection):
        data = connection.recv(65536)
        while data and not data.startswith(PREAMBLE):
            connection.sendall(data)
            data = connection.recv(65536)


class Session:
    def __init__(self, key, tunnel):
        self.key, self.tunnel, self.stream, self.used_tickets = key, tunnel, bytearray(), set()
        self.has_said_bye = False


class Mesh:
    def __init__(self, world, count):
        self.lock = threading.RLock()
        self.world, self.map = world, "prontera"
        self.sessions, self.reports, self.fetches = [], [], []
        self.refusals = []  # The `end` reasons for the next resumes
        self.doors = [Door(self, 0xD0000000_00000000 + (index << 32)) for index in range(count)]

    def place(self, name):
        with self.lock:
            self.map = name
            for session in self.sessions:
                session.tunnel.send_place()

    def publish(self, world):
        with self.lock:
            self.world = world
            for session in self.sessions:
                session.tunnel.send_world()


class Door(Server):
    def __init__(self, mesh, host):
        self.mesh, self.host = mesh, host
        self.is_frozen = False  # Keeps its connections, and loses everything
        self.damaged = set()  # Hashes of the objects that it spoils
        self.rate_limited = 0
        super().__init__()

    def serve(self, connection):
        assert read(connection, 8) == PREAMBLE
        tunnel = Tunnel(self, connection)
        while True:
            kind, size = struct.unpack("<BI", read(connection, 5))
            assert size <= 66560
            body = read(connection, size)
            with self.mesh.lock:
                if not self.is_frozen:
                    tunnel.handle(kind, body)


class Tunnel:
    def __init__(self, door, connection):
        self.door, self.mesh, self.connection = door, door.mesh, connection
        self.challenge = hashlib.md5(repr(connection.getpeername()).encode()).digest()
        self.key = self.session = None

    def send(self, kind, body=b""):
        with contextlib.suppress(OSError):
            self.connection.sendall(struct.pack("<BI", kind, len(body)) + body)

    def end(self, kind, body):
        self.send(kind, body)
        # A quick client has hung up already, and the door's thread has closed the socket.
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_WR)

    def send_world(self):
        self.send(0x86, struct.pack("<Q", self.mesh.world.version) + self.mesh.world.root)

    def send_place(self):
        self.send(0x8B, struct.pack("<Q16s", 0xAA << 56, self.mesh.map.encode()))

    def send_ticket(self, game=b""):
        acknowledged = len(self.session.stream)
        ticket = struct.pack("<IQ", self.mesh.sessions.index(self.session), acknowledged) + self.challenge
        self.send(0x84, struct.pack("<QH", acknowledged, len(ticket)) + ticket + game)

    def greet(self, game=b""):
        others = [struct.pack("<Q", it.host) + pack_address(it.port) for it in self.mesh.doors if it is not self.door]
        self.send_ticket(game)
        self.send(0x85, bytes([len(others)]) + b"".join(others))
        self.send_place()

    def transfer(self, door):
        packet = struct.pack("<H16sHH", 0x0AC7, b"izlude.gat", 5, 6) + pack_address(door.port) + bytes(128)
        self.end(0x8A, pack_address(door.port) + packet)

    def handle(self, kind, body):
        if kind == 1:
            assert body[0] == 1
            self.key = body[1:33]
            self.send(0x81, struct.pack("<BQ", 1, self.door.host) + self.challenge + b"a later field")
            self.send(0xEE, b"a later kind")
            self.send_world()
        elif kind == 2:
            self.play(body)
        elif kind == 3:
            self.send(0x83, body)
        elif kind == 4:
            self.resume(body)
        elif kind == 5:
            self.fetch(body)
        elif kind == 6:
            self.mesh.reports.append(struct.unpack("<IIIHBHQ", body))
        elif kind == 7 and self.session:
            self.session.has_said_bye = True

    def play(self, data):
        if not self.session:
            self.session = Session(self.key, self)
            self.mesh.sessions.append(self.session)
            self.greet()
        if self.session.tunnel is not self:
            return
        self.session.stream += data
        if len(self.session.stream) % 3 == 0 or len(data) > 1000:
            self.send_ticket(data)
        else:
            self.send(0x82, data)

    def resume(self, body):
        size, index, acknowledged = struct.unpack_from("<HIQ", body)
        ticket, signature, rest = body[2 : 2 + size], body[2 + size : 66 + size], body[66 + size :]
        session, received, backlog = self.mesh.sessions[index], struct.unpack_from("<Q", rest)[0], rest[8:]
        assert self.key == session.key and verify(self.key, b"mesh-resume/1" + self.challenge + ticket, signature)
        if self.mesh.refusals or ticket in session.used_tickets:
            self.end(0x89, bytes([self.mesh.refusals.pop(0) if self.mesh.refusals else 2]))
            return
        assert backlog.startswith(session.stream[acknowledged:])
        session.used_tickets.add(ticket)
        session.stream[acknowledged:] = backlog
        self.session, session.tunnel = session, self
        self.send(0x88)
        self.greet(bytes(session.stream[received:]))

    def fetch(self, name):
        self.mesh.fetches.append((self.door, name[1:], self.session is not None))
        data = self.mesh.world.objects.get((name[0], name[1:]))
        if self.door.rate_limited:
            self.door.rate_limited -= 1
            self.send(0x87, name + b"\2")
        elif data is None:
            self.send(0x87, name + b"\1")
        else:
            spoiled = data[:40] + bytes([data[40] ^ 1]) + data[41:]
            self.send(0x87, name + b"\0" + (spoiled if name[1:] in self.door.damaged else data))
