"""Tests of `mesh-ctl dashboard` with Chromium and Prometheus. Usage: tests.py PROGRAMS SCREENSHOTS [NAME...]"""

import json
import re
import socket
import sys
import tempfile
import time
import traceback
from contextlib import ExitStack, closing
from pathlib import Path
from urllib.parse import quote, urlsplit

from browser import DESKTOP, PHONE, Browser
from fake_node import FakeNode, write_history
from harness import PATIENCE, ROOT, Dashboard, Demo, Process, Webhook, get_json, request, run, wait_for, write_private

programs, screenshots = Path(sys.argv[1]).resolve(), Path(sys.argv[2])
ctl = programs / "mesh-ctl"
MONITORING = ROOT / "bootstrap/monitoring"
MARKUP = "<img src=x onerror=f()>\"'\\&"


def check_page(browser, url, name):
    for size, scheme, label in (PHONE, "dark", "phone"), (DESKTOP, "light", "desktop"):
        browser.resize(size, scheme)
        browser.screenshot(screenshots / f"{name}-{label}.png")
        assert browser.run("document.documentElement.scrollWidth <= innerWidth"), f"{name} is too wide for a {label}"
    assert browser.errors == [] and browser.unnamed_controls() == [], (browser.errors, browser.unnamed_controls())
    assert [other for other in browser.requests if not other.startswith(url)] == []


def check_metrics(url):
    text = request(url + "metrics").read().decode()
    result = run("promtool", "check", "metrics", stdin=text)
    assert result.returncode == 0, result.stdout
    return text


def start_prometheus(folder, *dashboards):
    job = {"job_name": "mesh", "static_configs": [{"targets": [urlsplit(each.url).netloc for each in dashboards]}],
           "authorization": {"credentials_file": str(folder / "data/token")}}
    settings = {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "scrape_configs": [job],
                "rule_files": [str(MONITORING / "alerts.yml")]}
    (folder / "prometheus.yml").write_text(json.dumps(settings))
    return Process(["prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb",
                    "--web.listen-address=127.0.0.1:0"], folder / "prometheus.log")


def check_prometheus(prometheus, victim):
    api = "http://" + prometheus.find(r'"Listening on" address=(\S+)') + "/api/v1/"
    prometheus.find("(Server is ready)")

    def query(expression):
        return get_json(f"{api}query?query={quote(expression)}")["data"]["result"]

    wait_for("an alert about the dead host", lambda: query(f'ALERTS{{alertname="MeshHostDown",host="{victim}"}}'))
    wait_for("a counted failover", lambda: query('mesh_failovers_total{kind="failover"} > 0'))
    board = json.loads((MONITORING / "grafana.json").read_text())
    expressions = [target["expr"] for panel in board["panels"] for target in panel["targets"]]
    named = set(re.findall(r"\bmesh_\w+", json.dumps(board) + (MONITORING / "alerts.yml").read_text()))
    assert len(named) > 20

    def missing():
        return named - set(get_json(api + "label/__name__/values")["data"])

    wait_for(lambda: f"samples of {missing()}", lambda: not missing())
    for expression in expressions:
        wait_for(expression, lambda: query(expression.replace("$instance", ".*").replace("$__rate_interval", "1m")))


def test_failover_of_a_real_mesh(folder, stack, browser):
    demo = stack.enter_context(Demo(programs, folder, nodes=4))
    webhook = stack.enter_context(Webhook())
    hooks = write_private(folder / "hooks", f"webhook: {webhook.url}/flaky\n")
    second = stack.enter_context(Dashboard(programs, folder, "--dir", demo.node, "--hooks", hooks))

    promised = (ROOT / "Tests/Dashboard/metrics.txt").read_text().split()
    documented = set(re.findall(r"`(mesh_\w+)`", (ROOT / "docs/interfaces.md").read_text()))
    exported = re.findall(r"^# TYPE (\w+)", check_metrics(second.url), re.MULTILINE)
    assert promised == exported, f"metrics.txt lists other metrics, or another order: {set(promised) ^ set(exported)}"
    assert documented and documented <= set(exported), f"the manual names unknown metrics: {documented - set(exported)}"
    for command in ("status", "members", "events", "ring", "maps", "voters", "players", "bridge status", "bridge frames",
                    "bridge queue", "bridge logs", "bridge calls", "drill history", "firewall status", "firewall list",
                    "clients", "crashes", "console"):
        expected = json.loads(run(ctl, *command.split(), "--json", "-q", "--dir", demo.node).stdout)
        assert get_json(f"{demo.url}api/v1/{command.replace(' ', '/')}")["schema"] == expected["schema"], command

    browser.open(demo.link)
    browser.expect("#tiles", "4 of 4")
    browser.expect("#forecast", "Too little history")
    browser.expect("#host-detail", "Mesh traffic")
    wait_for("all shards are served", lambda: "down" not in browser.text("#shards"))
    wait_for("the second dashboard sees that too", lambda: not re.search(
        r"^mesh_shard_served\S+ 0", request(second.url + "metrics").read().decode(), re.MULTILINE))
    stream = stack.enter_context(request(demo.url + "api/v1/stream"))
    demo.kill_victim()
    browser.expect("#warnings", f"{demo.victim} does not answer")
    browser.expect("#hosts tbody tr:first-child", "dead")
    browser.expect("#failovers", f"{demo.victim} → ")
    browser.expect("#tiles", "4 map-servers, 10 players")
    check_page(browser, demo.url, "failover")

    deadline = time.monotonic() + PATIENCE
    while b'"name":"failover"' not in (line := stream.readline()):
        assert line and time.monotonic() < deadline, "the event stream has no failover"
    event = json.loads(line.removeprefix(b"data: "))
    with request(demo.url + "api/v1/stream", Last_Event_ID=str(event["sequence"] - 1)) as resumed:
        assert [resumed.readline(), resumed.readline()] == [b"id: %d\n" % event["sequence"], line]
    assert "failover" in [entry["kind"] for entry in get_json(demo.url + "api/v1/failovers")["failovers"]]
    wait_for("notices of the failover and the dead host", lambda: {"failover", "alert.raised"} <= {
        notice["event"] for body in webhook.received.get("/flaky", []) for notice in body["notices"]
        if notice.get("host", {}).get("name") == demo.victim})

    # Which doors have players depends on the owner of their shard.
    name = wait_for("a door with players", lambda: next((
        door["host"]["name"] for door in get_json(demo.url + "api/v1/status")["play"]["doors"]
        if door["players"] and door["host"]["name"] != demo.victim), None))
    (folder / "door/data").mkdir(parents=True, mode=0o700)
    write_private(folder / "door/data/token", (folder / "data/token").read_text())
    door = stack.enter_context(Dashboard(programs, folder / "door", "--dir", Path(demo.node).with_name(name)))
    browser.open(door.link)
    browser.expect("#connections", "Median round trip")
    check_prometheus(stack.enter_context(start_prometheus(folder, second, door)), demo.victim)


def test_markup_in_names_stays_text(folder, stack, browser):
    node = stack.enter_context(FakeNode(folder, hosts=5, suffix=MARKUP))
    write_history(folder / "data/load-history", hosts=5, weeks=4)
    dashboard = stack.enter_context(Dashboard(programs, folder, "--socket", node.path, "--public", "127.0.0.1:0"))
    browser.open(dashboard.link)
    browser.expect("#forecast", "Limit reached")
    node.dead.add(2)
    for panel in ("network", "warnings", "hosts", "host-detail", "shards", "failovers", "firewall", "events", "connections", "ring",
                  "client-traffic", "client-findings"):
        browser.expect(f"#{panel}", MARKUP[:20])
    browser.expect("#warnings", "last week's peak")
    browser.expect("#warnings summary", "1 consequence")
    assert "fewer replicas" not in browser.text("#warnings")
    browser.click("#warnings summary")
    node.dead.add(3)
    browser.expect("#warnings", "2 of 5 shards have fewer replicas")
    assert browser.run("document.images.length") == 1
    check_page(browser, dashboard.url, "markup")
    check_metrics(dashboard.url)

    public = dashboard.find(r"public page: (\S+)")
    browser.open(public)
    browser.expect("#areas", "shard2" + MARKUP)
    check_page(browser, public, "public")
    assert not re.search(r"192\.0\.2|Player|host\d", request(public + "status.json").read().decode())
    for path in "metrics", "api/v1/players", "api/v1/stream", "page/stream", "app.js":
        assert request(public + path).status == 404, path


def test_crashes_and_console(folder, stack, browser):
    node = stack.enter_context(FakeNode(folder, hosts=3, suffix=MARKUP))
    dashboard = stack.enter_context(Dashboard(programs, folder, "--socket", node.path))
    browser.open(dashboard.link)
    for words in "mesh-ctl crashes lift 2", "SIGFPE", "hang", "unproven", f"Player{MARKUP} (character 150007) in Bug::OnBoom":
        browser.expect("#crashes", words)
    browser.click("[data-crash='1']")
    browser.expect("#console", "41 times")
    node.error_count += 1
    browser.expect("#console", "42 times")
    for words in "op_2num", "cores/7", "last words" + MARKUP:
        assert words in browser.text("#crashes .report"), "an update must leave the report open"
    assert "zero" + MARKUP in browser.text("#console") and browser.run("document.images.length") == 1
    check_page(browser, dashboard.url, "crashes")

    browser.type("#console-filter", "shard0@")
    assert "logged in" in browser.text("#console") and "zero" not in browser.text("#console")
    browser.click("#console-errors")
    wait_for("a request for errors", lambda: browser.text("#console") == "None." and browser.requests[-1].endswith("console/errors"))
    node.is_frozen = True
    browser.expect("#crashes", "Not available")


def test_many_hosts_are_paged_and_filtered(folder, stack, browser):
    node = stack.enter_context(FakeNode(folder, hosts=500))
    node.dead.add(321)
    dashboard = stack.enter_context(Dashboard(programs, folder, "--socket", node.path))
    browser.open(dashboard.link)
    browser.expect("#hosts tbody tr:first-child", "host321")
    browser.click("#hosts .pager button:last-child")
    browser.expect("#hosts", "21–40 of 500")
    browser.screenshot(screenshots / "500-hosts.png")
    browser.type("#hosts-filter", "HOST499")
    browser.expect("#hosts tbody tr:only-child", "host499")
    browser.click("#hosts button")
    browser.expect("#host-detail h3", "host499")
    assert browser.errors == []


def test_old_figures_never_pass_for_live_ones(folder, stack, browser):
    node = stack.enter_context(FakeNode(folder, hosts=3))
    dashboard = stack.enter_context(Dashboard(programs, folder, "--socket", node.path))
    browser.open(dashboard.link)
    browser.expect("#verdict", "3 of 3")
    assert request(dashboard.url + "healthz").status == 200
    node.is_frozen = True
    browser.expect("#verdict", "Unhealthy")
    browser.expect("#hosts", "No hosts are known")
    assert request(dashboard.url + "healthz").status == 503
    assert "\nmesh_node_up 0\n" in check_metrics(dashboard.url)
    node.is_frozen = False
    browser.expect("#verdict", "3 of 3")
    assert dashboard.stop() == 0
    browser.expect("#offline", "The figures below are from")
    node.dead.add(1)
    stack.enter_context(Dashboard(programs, folder, "--socket", node.path, "--listen", urlsplit(dashboard.url).netloc))
    browser.expect("#verdict", "2 of 3")
    browser.expect("#connection", "Seen from host0")
    assert browser.text("#offline") == ""


def test_token(folder, stack, browser):
    node = stack.enter_context(FakeNode(folder, hosts=3))
    dashboard = stack.enter_context(Dashboard(programs, folder, "--socket", node.path))
    token = (folder / "data/token").read_text().strip()
    assert token not in dashboard.output and (folder / "data/token").stat().st_mode & 0o77 == 0
    for path in "metrics", "healthz", "api/v1/status", "api/v1/stream", "page/stream", "page/load":
        assert [request(dashboard.url + path, Authorization=header).status for header in ("", "Bearer wrong")] == [401, 401], path
    get_json(dashboard.url + "api/v1/status", Authorization=f"Bearer {token}", Host="mesh.example")
    browser.open(dashboard.url)
    for state, attempt in ("A token is required", "wrong"), ("The token is wrong", token):
        browser.expect("#connection", state)
        browser.type("#token", attempt)
        browser.click("#login button")
    browser.expect("#verdict", "3 of 3")
    browser.run("sessionStorage.clear()")
    browser.open(f"{dashboard.url}#token={token}")
    browser.expect("#verdict", "3 of 3")
    assert browser.run("location.href") == dashboard.url


def test_refusals_and_limits(folder, stack, browser):
    node = stack.enter_context(FakeNode(folder, hosts=3))
    dashboard = stack.enter_context(Dashboard(programs, folder, "--socket", node.path))
    url = dashboard.url
    assert request(url + "api/v1/status", "POST").status == 405
    assert request(url + "api/v1/leave").status == 404
    assert request(url + "api/v1/players?after=x").status == 400
    assert request(url, Cookie="x" * 17_000).status == 400
    assert request(url, "HEAD").read() == b""

    streams = [stack.enter_context(request(url + "api/v1/stream")) for _ in range(17)]
    assert [stream.status for stream in streams] == [200] * 16 + [503]
    for stream in streams:
        stream.close()
    wait_for("closed streams are released", lambda: b"\nmesh_dashboard_streams 0" in request(url + "metrics").read())

    silent = [stack.enter_context(socket.create_connection(("127.0.0.1", urlsplit(url).port), PATIENCE)) for _ in range(70)]
    assert all(connection.recv(1) == b"" for connection in silent)
    refusals = wait_for("room for a request", lambda: re.search(rb"\nmesh_dashboard_refusals_total (\d+)", request(url + "metrics").read()))
    assert int(refusals[1]) >= 1 + 6

    for options, code in (["--data", folder / "data"], "M201"), (["--listen", urlsplit(url).netloc], "M200"), (["--listen", "8700"], "--listen"):
        result = run(ctl, "dashboard", "--socket", node.path, "--listen", "127.0.0.1:0", *options)
        assert result.returncode != 0 and code in result.stdout, result.stdout


def test_history_file_is_never_lost(folder, stack, browser):
    node = stack.enter_context(FakeNode(folder, hosts=3))
    path = folder / "data/load-history"
    write_history(path, hosts=3, weeks=2)
    newer = b"meshload\x02" + path.read_bytes()[9:]
    path.write_bytes(newer)
    result = run(ctl, "dashboard", "--socket", node.path, "--listen", "127.0.0.1:0", "--data", folder / "data")
    assert result.returncode == 65 and "newer release" in result.stdout and path.read_bytes() == newer
    path.write_bytes(b"damaged")
    dashboard = stack.enter_context(Dashboard(programs, folder, "--socket", node.path))
    assert 'mesh_warnings{code="M205"} 1' in check_metrics(dashboard.url)
    assert path.with_suffix(".damaged").read_bytes() == b"damaged"


def test_hooks(folder, stack, browser):
    webhook = stack.enter_context(Webhook())
    program = write_private(folder / "page me; touch injected", f"#!/bin/sh\ncat >{folder}/got\n", 0o700)
    hooks = write_private(folder / "hooks", f"discord: {webhook.url}/SECRET\nwebhook: {webhook.url}/broken/SECRET\n"
                                            f"program: {program}\nprogram: /bin/false\nprogram: {folder}/absent\n")
    result = run(ctl, "dashboard", "test-hooks", "--hooks", hooks)
    assert result.returncode == 1 and result.stdout.splitlines() == [
        "line 1, discord: delivered", "line 2, webhook: the server answered with HTTP 500", "line 3, program: delivered",
        "line 4, program: the program exited with 1",
        "line 5, program: the program cannot be started: No such file or directory"], result.stdout
    assert webhook.received["/SECRET"][0]["content"].startswith("**athena-mesh**\n**Test:**")
    assert json.loads((folder / "got").read_text())["notices"][0]["event"] == "test"
    hooks.chmod(0o644)
    assert "chmod 600" in run(ctl, "dashboard", "test-hooks", "--hooks", hooks).stdout


def test_alert_rules(folder, stack, browser):
    for words in ("check", "rules", MONITORING / "alerts.yml"), ("test", "rules", Path(__file__).with_name("alerts-test.yml")):
        result = run("promtool", *words)
        assert result.returncode == 0, result.stdout


def main() -> int:
    screenshots.mkdir(parents=True, exist_ok=True)
    tests = {name: test for name, test in globals().items() if name.startswith("test_") and name in (sys.argv[3:] or [name])}
    failures = 0
    with tempfile.TemporaryDirectory() as scratch, closing(Browser(Path(scratch))) as browser:
        for name, test in tests.items():
            start = time.monotonic()
            try:
                with ExitStack() as stack:
                    test(Path(stack.enter_context(tempfile.TemporaryDirectory())), stack, browser)
                    browser.call("Page.navigate", url="about:blank")
                print(f"passed: {name} ({time.monotonic() - start:.0f} s)", flush=True)
            except Exception as error:
                failures += 1
                traceback.print_exc()
                print(f"failed: {name}: {error!r}", flush=True)
    return 1 if failures or not tests else 0


sys.exit(main())
