"""A control socket for meshes that real nodes cannot provide: hundreds of hosts, or names that a node would refuse."""

import hashlib
import json
import math
import random
import socketserver
import struct
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any


def now() -> str:
    moment = time.time()
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(moment)) + f".{int(moment % 1 * 1000):03}Z"


class FakeNode(socketserver.ThreadingUnixStreamServer):
    """The active bridge of a mesh in which host N owns shard N. Every name ends with `suffix`."""

    daemon_threads = True

    def __init__(self, folder: Path, hosts: int, suffix: str = "") -> None:
        self.path = folder / "control.sock"
        self.suffix = suffix
        self.hosts = [{"id": f"{number + 1:016x}", "name": f"host{number}{suffix}"} for number in range(hosts)]
        # Their shards belong to the first host.
        self.dead: set[int] = set()
        self.is_frozen = False
        self.error_count = 41
        self._random = random.Random(1)
        self._network = {"name": f"izlude{suffix}", "id": "0" * 16}
        node = self

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                with suppress(ConnectionError):
                    for line in self.rfile:
                        if not node.is_frozen:
                            self.wfile.write(json.dumps(node.answer(json.loads(line)["request"])).encode() + b"\n")

        super().__init__(str(self.path), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()

    def answer(self, verb: str) -> dict[str, Any]:
        schema, build = {
            "status": ("status", self._status), "members": ("members", self._members), "maps": ("maps", self._maps),
            "bridge.status": ("bridge", self._bridge), "events": ("events", self._events), "ring": ("ring", self._ring),
            "firewall.status": ("firewall", self._firewall), "firewall.list": ("incidents", self._incidents),
            "clients": ("clients", self._clients), "crashes": ("crashes", self._crashes), "console": ("console", self._console),
        }[verb]
        return {"schema": f"mesh.{schema}/1", "at": now(), "network": self._network, **build()}

    def _status(self) -> dict[str, Any]:
        dead, count = sorted(self.dead), len(self.hosts)
        warnings = [{"code": "M012", "health": "degraded", "command": "mesh-ctl members --state dead",
                     "subject": self.hosts[number],
                     "sentence": f"{self.hosts[number]['name']} does not answer on 192.0.2.9:7000"} for number in dead[:8]]
        warnings += [{"code": "M113", "health": "degraded", "command": "mesh-ctl maps --state short",
                      "cause": {"code": "M012", "host": self.hosts[number]["id"]},
                      "sentence": f"{len(dead)} of {count} shards have fewer replicas than wanted"} for number in dead[:1]]
        own = {**self.hosts[0], "state": "member", "address": "192.0.2.1:7000", "roles": ["host"], "profile": "wan",
               "version": "1", "certificate_not_before": now(), "certificate_not_after": now(),
               "sent_bytes": int(time.monotonic() * 2e5),
               **dict.fromkeys(["trust_class", "contributor", "generation", "refutation", "process_id", "uptime_seconds",
                                "loop_lag_seconds", "resident_bytes", "received_bytes", "sessions", "links"], 1)}
        return {
            "verdict": {"health": "degraded" if dead else "ok", "sentence": f"{count - len(dead)} of {count} hosts alive"},
            "hosts": {"alive": count - len(dead), "suspect": 0, "dead": len(dead), "left": 0, "revoked": 0},
            "view": {"digest": "0", "agreeing": 1, "heard": 1, "differing_seconds": 0}, "own": own, "warnings": warnings,
            "shards": {"maps": 3 * count, "maps_owned": 3 * count, "maps_held": 0, "shards": count, "shards_full": count,
                       "shards_short": 0, "maps_here": 3},
            "play": {"online": 7 * count, "waiting": 0, "frozen": 0, "doors": [{"host": self.hosts[0], "players": 7 * count}],
                     "doors_unreported": 0, "shards_with_standby": count, "shards_without_standby": 0, "shards_unreported": 0},
            "connections": {"good": 5 * count, "fair": count, "poor": count, "rtt_median_seconds": 0.042,
                            "rtt_high_seconds": 0.31, "resent_ratio": 0.004}}

    def _members(self) -> dict[str, Any]:
        return {"members": [
            {**host, "state": "dead" if number in self.dead else "alive", "since": now(), "is_self": number == 0,
             "address": f"192.0.2.{number % 250 + 1}:7000", "roles": ["host"], "generation": 1, "refutation": 0,
             "impaired": False, "draining": False, "maps": 3 + 3 * len(self.dead) if number == 0 else 3 * (number not in self.dead),
             "cpu_ratio": self._random.uniform(0.2, 0.6), "memory_ratio": self._random.uniform(0.4, 0.5),
             "rtt_seconds": self._random.uniform(0.02, 0.03), "loss_ratio": 0, "cores": 4, "memory_bytes": 8 * 10**9,
             "link_bytes": int(time.monotonic() * 9e3)}
            for number, host in enumerate(self.hosts)]}

    def _shards(self) -> list[tuple[str, dict[str, str], int]]:
        return [(f"shard{number}{self.suffix}", *((self.hosts[0], 2) if number in self.dead else (host, 1)))
                for number, host in enumerate(self.hosts)]

    def _maps(self) -> dict[str, Any]:
        return {"world": 1, "shards": [
            {"name": name, "maps": ["a", "b", "c"], "state": "acting", "epoch": epoch, "owner": owner,
             "copies": [owner] * 3, "learners": [], "wanted": 3, "failed_over": epoch > 1, "epoch_reason": "its owner was silent"}
            for name, owner, epoch in self._shards()]}

    def _bridge(self) -> dict[str, Any]:
        servers = [{"shard": name, "host": host, "state": state, "epoch": epoch, "players": 7, "maps": 3}
                   for name, owner, epoch in self._shards() for state, host in (("serving", owner), ("standby", self.hosts[1]))]
        return {"verdict": {"health": "ok", "sentence": "linked to the char-server"}, "servers": servers, "players": 0,
                "view": {"host": self.hosts[0], "role": "active"}, "refused": [], "out_of_reach": False,
                "outbox": {"saves": 0, "bytes": 0, "full": 0}}

    def _events(self) -> dict[str, Any]:
        event = {"sequence": 1, "at": now(), "name": "map-server.fault", "health": "degraded", "text": f"fault{self.suffix}"}
        return {"events": [event], "missed": 0}

    def _ring(self) -> dict[str, Any]:
        return {"world": 1, "pins": 0, "voters": [], "hosts": [
            {"host": host, "share": 1 / len(self.hosts), "shards": 1, "maps": 3, "copies": 3, "draining": False}
            for host in self.hosts]}

    def _firewall(self) -> dict[str, Any]:
        return {"active": True, "limits": [], "on_duplicate": "hold", "hosts": [], "warnings": [],
                **dict.fromkeys(["held", "checked", "without_baseline", "unknown_layout", "limits_hit", "history_bytes",
                                 "history_characters", "versions_lost"], 1)}

    def _clients(self) -> dict[str, Any]:
        door, rates = self.hosts[0], {"packets_per_second": 12, "bytes_per_second": 90}
        return {
            "view": {"host": door, "role": "active"}, "blocked": 1, "counts": [{"check": "length", "count": 1}],
            "kinds": [{"kind": "walk", "packets": 100, "bytes": 500, **rates}],
            "sources": [{"address": "192.0.2.77", "door": door, "connections": 2, **rates}],
            "connect": [{"door": door, **dict.fromkeys(["good", "fair", "poor", "resumed", "files_passed", "files_failed"], 1)}],
            "findings": [{"id": 1, "at": now(), "door": door, "trusted": True, "check": "length", "response": "disconnect",
                          "account": 2000001, "evidence": f"sent a short packet{self.suffix}", "packets": []}],
            "blocks": [{"subject": "192.0.2.77", "until": now(), "cause": "length", "door": door}]}

    def _crashes(self) -> dict[str, Any]:
        player, shard = {"account": 2000007, "character": 150007, "name": f"Player{self.suffix}"}, f"shard1{self.suffix}"
        crash = {"at": now(), "shard": shard, "was_serving": True, "input": "client packet 0x00f3", "player": player,
                 "script": "Bug", "label": "OnBoom", "source": f"npc/bug{self.suffix}.txt:12",
                 "backtrace": ["op_2num(script_state*, int, long, long) (map-server+0x2a41f0)", f"main{self.suffix}"],
                 "last_lines": [f"[Info]: last words{self.suffix}"]}
        return {"covers_all_hosts": True, "measures": [{"id": 2, "shard": shard, "player": player, "since": now()}], "crashes": [
            {**crash, "id": 2, "host": self.hosts[1], "trusted": False, "hung": True, "signal": 9},
            {**crash, "id": 1, "host": self.hosts[0], "trusted": True, "hung": False, "signal": 8, "core": "/srv/mesh/data/cores/7"}]}

    def _console(self) -> dict[str, Any]:
        lines = [("[Info]: 'Ayla' logged in. " + "x" * 300, 1), (f"[Error]: division by zero{self.suffix}", self.error_count)]
        return {"covers_all_hosts": True, "lines": [
            {"sequence": number, "host": self.hosts[number], "shard": f"shard{number}", "at": now(), "first_at": now(),
             "count": count, "is_error": count > 1, "was_serving": True, "text": text} for number, (text, count) in enumerate(lines)]}

    def _incidents(self) -> dict[str, Any]:
        return {"more": False, "incidents": [
            {"id": 1, "at": now(), "host": self.hosts[1], "rule": "zeny", "response": "hold", "state": "held",
             "evidence": ["created 900,000,000 zeny in 60 minutes"], "name": f"Player{self.suffix}"}]}


def write_history(path: Path, hosts: int, weeks: int) -> None:
    """Load with an evening peak that grows until the mesh's CPU limit is less than two weeks away."""
    chance, end, count = random.Random(1), int(time.time() // 3600), weeks * 168
    body = bytearray(b"meshload" + struct.pack("<HH", 1, count))
    for hour in range(end - count, end):
        daily = 0.6 + 0.4 * math.cos((hour % 24 - 20) / 12 * math.pi)
        load = daily * (1 if hour // 24 % 7 in (2, 3) else 0.75) * (1 + (hour - end) / 1680) * chance.uniform(0.95, 1.05)
        body += struct.pack("<IfffH", hour, 60 * hosts * load, 3.1 * (hosts - 1) * load, 3.6e9 * hosts, hosts)
        body += b"".join(struct.pack("<QHHH", number + 1, int(5000 * load), 4500, 250) for number in range(hosts))
    path.parent.mkdir(mode=0o700, exist_ok=True)
    path.write_bytes(body + hashlib.blake2b(body, digest_size=32).digest())
    path.chmod(0o600)
