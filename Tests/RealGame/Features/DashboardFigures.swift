import Glibc
import MeshLab

/// The dashboard's start and its routes. The times include the start of `curl`.
struct DashboardFigures {
  private static let (address, publicAddress): (String, String) = ("127.0.0.1:8711", "127.0.0.1:8712")
  private static let answers: String = """
    status members events ring maps voters players bridge/status bridge/frames bridge/queue bridge/logs bridge/calls \
    drill/history firewall/status firewall/list clients crashes console console/errors failovers forecast
    """

  let game: Game
  let stopwatch: Stopwatch
  private var home: Host { game.mesh.home }

  func measure() throws {
    let (address, publicAddress) = (DashboardFigures.address, DashboardFigures.publicAddress)
    defer { for process in home.machine.processes(named: "mesh-dashboard") { kill(process, SIGTERM) } }
    try stopwatch.time("mesh-ctl dashboard, until it has the node's answer") {
      try home.machine.launch(
        [home.directory + "/bin/mesh-ctl", "dashboard", "--listen", address, "--public", publicAddress],
        in: home.directory, log: home.machine.folder + "/dashboard.log")
      try game.loop.wait(for: "the dashboard", every: 0.02) {
        try Command.run(request(address + "/api/v1/forecast"), folder: home.machine.folder).status == 0
      }
    }
    let routes: [String] =
      ["/", "/healthz", "/metrics"] + DashboardFigures.answers.split(separator: " ").map { "/api/v1/" + $0 }
    for route in routes { try get(request(address + route), as: "GET " + route) }
    // A stream has no end.
    for route in ["/api/v1/stream", "/page/stream"] {
      try get(request(address + route) + ["--head"], as: "HEAD " + route)
    }
    for route in ["/", "/status.json"] { try get(request(publicAddress + route), as: "GET \(route) (public)") }
  }

  private func get(_ words: [String], as title: String) throws {
    _ = try stopwatch.run(words, as: title).demand(title)
  }

  private func request(_ target: String) -> [String] {
    let token: String = Files.text(home.nodeFolder + "/data/dashboard/token").filter { !$0.isWhitespace }
    let words: [String] = ["curl", "-sS", "--fail", "--max-time", "30", "--noproxy", "*", "--oauth2-bearer", token]
    return home.machine.command(words + ["http://" + target], in: home.machine.folder)
  }
}
