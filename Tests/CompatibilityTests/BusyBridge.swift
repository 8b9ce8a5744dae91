import Foundation
import MeshLab
import Testing

/// The part of a fixture in which the node dies while a player is in the game, and is owed the refund of a mail.
struct BusyBridge {
  /// The file of the fake char-server.
  static let characters: String = "characters"
  private static let account: String = "2000001"
  private static let town: String = "geffen"
  private static let paid: Substring = #""zeny":990,"items":18"#
  private static let refunded: Substring = #""zeny":995,"items":19"#
  /// What a single bridge stores for fakes. Variables, castles, guild storages and companions need a real map-server.
  private static let keys: [String] = [
    "@player/", "@login/", "@account/", "@taken/", "@mark/", "@mailed/", "@answer/",
  ]

  private let space: Workspace
  private let node: LabProcess
  private let charServerCommand: String
  private let playerCommand: String
  private var serverFolder: String { "\(space.folder)/mesh/data/map-servers/\(BusyBridge.town)/" }

  init(_ space: Workspace, _ node: LabProcess, charServer: UInt16, door: UInt16) {
    (self.space, self.node) = (space, node)
    charServerCommand = "./fake char-server --port \(charServer) --data \(BusyBridge.characters)"
    playerCommand = "./fake player --char 127.0.0.1:\(door) --account \(BusyBridge.account) --no-positions"
  }

  /// Ends with the node's death.
  func interrupt() throws {
    let charServer = try startCharServer()
    defer { charServer.kill() }
    // One mail arrives, and takes 5 zeny and one item with it. A mail needs a second of pause before it.
    let words = ["@zeny 1000", "@item 501 20", "@mail Player\(BusyBridge.account)", "@warp \(BusyBridge.town) 5 5"]
    try space.run(playerCommand + " --interval 1200 --seconds 8", words.flatMap { ["--say", $0] })

    let player = try space.start(playerCommand + " --again", ["--say", "@mail Nobody"])
    defer { player.kill() }
    try wait(for: "a first refund") { reports(of: "gain") > 0 }
    charServer.freeze()
    let requests = reports(of: "request")
    try wait(for: "a mail without an answer") { reports(of: "request") > requests }
    let answers = try writes(of: "@answer/")
    let mapServer = try #require(LabProcess.running(with: serverFolder).first)
    kill(mapServer, SIGSTOP)
    defer { kill(mapServer, SIGKILL) }
    charServer.thaw()
    try wait(for: "the kept refund") { (try? writes(of: "@answer/")) ?? 0 > answers }
    node.kill()
    #expect(try BusyBridge.keys.filter { try writes(of: $0) == 0 } == [])
  }

  /// The next bridge must know the player, write the save that has paid for the mail, and give the refund once.
  func finish() throws {
    try space.waitFor("players --json", printing: BusyBridge.account, at: node)
    let charServer = try startCharServer()
    defer { charServer.kill() }
    let player = try space.start(playerCommand)
    defer { player.kill() }
    try wait(for: "the refund") { reports(of: "gain") > 0 }
    _ = player.terminate(within: 10)
    try space.waitFor("players --json", printing: #""total":0"#, at: node)
    // The character had 995 zeny before the mail too, so only the order of the saves shows both payment and refund.
    var balances: [Substring] = []
    try wait(for: "a payment and then 995 zeny and 19 items, instead of \(balances)") {
      let saves = LabFiles.text("\(space.folder)/\(BusyBridge.characters)")
      balances = saves.matches(of: #/"zeny":\d+,"items":\d+/#).map(\.output)
      return balances.contains(BusyBridge.paid) && balances.last == BusyBridge.refunded
    }
  }

  private func startCharServer() throws -> LabProcess {
    let charServer = try space.start(charServerCommand)
    // A char-server sends a player elsewhere if the town has no map-server.
    try space.waitFor("bridge status --json", printing: #""announced":2"#, at: node)
    return charServer
  }

  /// How often the town's present map-server has printed this event.
  private func reports(of event: String) -> Int { LabFiles.text(serverFolder + "output").ranges(of: event + ":").count }

  /// How often the node's log has a key with this prefix.
  private func writes(of prefix: String) throws -> Int {
    try space.run("sh -c", [#"grep -aohF "$0" mesh/data/store/log-* || [ $? -eq 1 ]"#, prefix]).count { $0 == "\n" }
  }

  private func wait(for what: @autoclosure () -> String, until isDone: () -> Bool) throws {
    guard LabClock.wait(upTo: 90, every: 0.1, for: isDone) else {
      throw LabError("timed out waiting for \(what()): \(try space.errors(of: node))")
    }
  }
}
