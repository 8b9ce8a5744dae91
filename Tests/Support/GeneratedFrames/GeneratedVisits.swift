import RathenaBridge
package import RathenaProtocol
import Wire

/// Sends generated frames through a `VolunteerBridge` to a char-server that the caller has started.
package final class GeneratedVisits {
  /// Writes the bytes to the char-server, and returns the whole frames that have arrived. It may wait briefly.
  package typealias Exchange = ([UInt8]) throws -> [UInt8]

  package struct Failure: Error, CustomStringConvertible { package let description: String }

  private static let batch: Int = 20
  /// Another login would end the stream.
  private static let commands: [UInt16] = FrameCatalogue.requests.flatMap {
    repeatElement($0.command, count: [Command.login, Command.mapList].contains($0.command) ? 0 : $0.isSave ? 4 : 1)
  }

  /// How many frames of each kind have reached the char-server.
  package private(set) var passed: [UInt16: Int] = [:]
  private let bridge: VolunteerBridge
  private let exchange: Exchange
  private var generator: FrameGenerator
  private var chance: Chance
  private var unsent: [UInt8] = []
  private var queries: (sent: UInt32, answered: UInt32) = (0x7654_0000, 0)

  package init(
    _ dialect: LinkDialect, seed: UInt64, foreignIDs: [Int64], saveFacts: [[Int]],
    exchange: @escaping Exchange
  ) throws {
    (bridge, generator, chance) = (VolunteerBridge(dialect), FrameGenerator(dialect, seed: seed), Chance(seed: ~seed))
    self.exchange = exchange
    generator.foreignIDs = foreignIDs
    bridge.toCharServer = { [unowned self] in
      passed[Command.of($0), default: 0] += 1
      // Only the extension checks an announced monster, and this char-server has a plain map-server.
      if Command.of($0) == Command.itemAnnouncement, $0[10] == 1 { return }
      unsent += dialect.storage.written($0, table: dialect.toCharServer) ?? Array($0)
    }
    bridge.toMapServer = { [unowned self] in
      generator.learn(answer: $0)
      if $0.command == Command.nameAnswer, let number = try? $0.u32(at: 2) { queries.answered = number }
    }
    bridge.start(saveFacts: saveFacts)
    while !bridge.isServing { try pump() }
  }

  /// The player is offline before and after.
  package func visit(_ player: PlayerKey, name: String, frames: Int) throws {
    generator.visit(player, name: name)
    for index in 0..<frames {
      if index.isMultiple(of: GeneratedVisits.batch) { try settle() }
      try keep(player)
      let command = GeneratedVisits.commands[chance.below(GeneratedVisits.commands.count)]
      // The char-server deletes the earlier cooldowns only when it loads them.
      if command == 0x2b15 { bridge.send(generator.frame(0x2b0a)) }
      if command == Command.saveGuildStorage {
        bridge.borrowStorage(ofGuild: UInt32(generator.values["guild_id", default: 0]), for: player)
      }
      bridge.send(generator.frame(command, oddities: chance.below(4)))
    }
    try settle()
    try keep(player)
    bridge.send(generator.frame(Command.characterOffline))
    try settle()
    // The host's rights over the player end.
    for _ in 0..<13 { try settle(after: 5_000) }
  }

  /// Generated frames log the player out now and then.
  private func keep(_ player: PlayerKey) throws {
    func isPlaying() -> Bool { bridge.multiplexer.presence.row(account: player.account)?.state == .playing }
    guard !isPlaying() else { return }
    try settle()
    bridge.admit(player)
    try settle()
    guard isPlaying() else { throw Failure(description: "character \(player.character) cannot be loaded any more") }
  }

  /// The char-server answers in order, so its answer to a name query follows all others.
  private func settle(after milliseconds: UInt64 = 200) throws {
    bridge.pass(milliseconds: milliseconds)
    queries.sent += 1
    bridge.send(written(2) { $0.u16(Command.askName) } + written(4) { $0.u32(queries.sent) })
    while queries.answered != queries.sent {
      guard bridge.isServing else { throw Failure(description: "the bridge has ended a link") }
      try pump()
    }
  }

  private func pump() throws {
    bridge.pass(milliseconds: 0)
    let answers = try exchange(unsent)
    unsent = []
    if !answers.isEmpty { try bridge.receive(answers) }
  }
}
