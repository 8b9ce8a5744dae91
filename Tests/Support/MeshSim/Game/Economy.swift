import NodeCore
import RathenaBridge
import RathenaProtocol
import StandIn
import Wire

/// The checks of a game in which players only move value around, so that the totals never change.
struct Economy {
  static let startingZeny: UInt32 = 200
  static let startingItems: UInt16 = 15
  /// Only in the world `mail`.
  static let startingBoundItems: UInt16 = 2

  /// As the map-servers have reported them.
  var deeds: Int = 0
  /// Why map state may have been given up, if it may.
  var excuse: String?
  /// Requests and answers that the bridge has left to the operator. Each may or may not have had its effect.
  private var records: [RefusedSave] = []
  /// A single map-server, too, loses the bound items that are on their way when it or its char-server crashes.
  var mayLoseBoundItems: Bool = false
  private(set) var isLastRecordUnprovenMail: Bool = false

  mutating func note(_ record: RefusedSave) {
    isLastRecordUnprovenMail = Economy.isUnprovenMail(record)
    records.append(record)
  }

  /// A withdrawn record explains no loss.
  mutating func withdraw(_ request: String) { records.removeAll { $0.request == request } }

  func recorded(_ command: UInt16) -> Int {
    records.count { $0.frame.withUnsafeBytes(Command.of) == command && !Economy.isUnprovenMail($0) }
  }

  /// A new bridge cannot tell that a volunteer has had a sender who has crossed since.
  private static func isUnprovenMail(_ record: RefusedSave) -> Bool {
    record.frame.withUnsafeBytes(Command.of) == Command.sendMail && record.refusal == .unauthorised(.notVisitor)
  }

  /// Only a second bridge may leave other requests to the operator. See "Paid requests" in `across-shards.md`.
  func recordedMails(bridges: Int) -> Int {
    let refund: UInt16 = Command.mirrored(Command.sendMail)
    let commands: [UInt16] = bridges > 1 ? [refund, Command.sendMail, Command.takeAttachment] : [refund]
    return commands.map(recorded).reduce(records.count(where: Economy.isUnprovenMail), +)
  }

  static func warp(_ maps: [LinkMapName], _ chance: inout Chance) -> String {
    "@warp \(maps[chance.below(maps.count)]) \(10 + chance.below(100)) \(10 + chance.below(100))"
  }

  static func words(_ maps: [LinkMapName], _ chance: inout Chance) -> String {
    switch chance.below(12) {
    case 0: warp(maps, &chance)
    case 1, 2, 3: "@drop"
    case 4, 5, 6: "@pick"
    case 7: "@boss"
    default: "@trade"
    }
  }
}

extension Simulation {
  /// Looks once a second.
  func run(until end: UInt64, orUntil isDone: () -> Bool) {
    repeat { run(until: min(end, time + Nanoseconds.seconds(1))) } while time < end && violation == nil && !isDone()
  }

  /// Every shard is served, nobody plays, and no save is under way.
  func isAtRest(_ game: Game) -> Bool {
    let servers = whole?.shards.indices.map { mapServer(playing: $0)?.part as? StockMapServer } ?? []
    let nodes = running.compactMap { machines[$0].process?.node.rathena }
    return servers.allSatisfy { $0?.isOnline == true && $0?.playing.isEmpty == true }
      && nodes.allSatisfy { $0.sight.saves.isEmpty && $0.guests.isEmpty && $0.multiplexer?.presence.count ?? 0 == 0 }
  }

  /// The players fall silent, and stay until the bridge owes them nothing.
  func expectAnswersGiven(_ game: Game) {
    for player in game.players { direct(player, game) { (client: inout Players, _) in client.stopTalking() } }
    var owed: [UInt32] {
      running.flatMap { machines[$0].process?.node.rathena.multiplexer?.owedCharacters ?? [] }
    }
    run(until: time + GameSoak.calm) { owed.isEmpty }
    if violation == nil, !owed.isEmpty { fail(.answersGiven, "the bridge keeps answers for \(owed)") }
  }

  /// When all players have left: counts what the char-server and the serving map-servers have.
  func expectTotalsKept(_ game: Game) {
    guard violation == nil, let whole, let server = game.charServer?.part as? StockCharServer else { return }
    let grounds = whole.shards.indices.compactMap { (mapServer(playing: $0)?.part as? StockMapServer)?.field }
      .flatMap(\.maps.values)
    let characters = server.characters.values
    let kills = grounds.reduce(0) { $0 + Int($1.kills) }
    let zeny =
      characters.reduce(0) { $0 + Int($1.zeny) } + server.mail.mails.reduce(0) { $0 + Int($1.zeny) }
      - characters.count * Int(Economy.startingZeny)
      - kills * Int(FakeField.bounty)
    let items =
      characters.reduce(0) { $0 + Int($1.items) + Int($1.cartItems) } + grounds.reduce(0) { $0 + Int($1.items) }
      + server.mail.mails.reduce(0) { $0 + Int($1.items) } - characters.count * Int(Economy.startingItems) - kills
    let bound =
      characters.reduce(Int(server.guild.storedItems)) { $0 + Int($1.boundItems) }
      - (game.settings.kind == .mail ? characters.count * Int(Economy.startingBoundItems) : 0)
    let isRecorded =
      zeny == items * Int(Mail.attachedZeny) && -items <= game.economy.recordedMails(bridges: game.settings.bridges)
    let boundRecorded = game.economy.recorded(Command.boundItems) * Int(Economy.startingBoundItems)
    let deeds = grounds.reduce(0) { $0 + Int($1.deeds) }
    let summary =
      "\(zeny) zeny, \(items) items and \(bound) bound items more than there should be, "
      + "after \(deeds) of \(game.economy.deeds) deeds"
    if zeny > 0 || items > 0 || bound > 0 {
      fail(.nothingDuplicated, summary)
    } else if game.economy.excuse == nil, !isRecorded || -bound > boundRecorded && !game.economy.mayLoseBoundItems {
      fail(.batchesWhole, summary)
    } else if game.economy.excuse == nil, game.ledger.isLossyUntil == 0, deeds != game.economy.deeds {
      fail(.savesKept, summary)
    }
  }
}
