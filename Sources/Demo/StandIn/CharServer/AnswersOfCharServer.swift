import RathenaProtocol
import Wire

// What a map-server asks in its start and for each player, beside the character himself. Everything but his inventory
// and mail is empty.
extension StockCharServer {
  private static let castleSize = 224
  private static let clanSize = 4_272

  mutating func answer(
    _ frame: Frame, _ slot: Int, _ link: ConnectionID, into effects: inout PartEffects
  ) throws(WireError) {
    switch frame.command {
    case Command.askCastles:
      var castles: [UInt32] = []
      for offset in stride(from: 4, to: frame.count, by: 4) { castles.append(try frame.u32(at: offset)) }
      // What one frame holds.
      castles = Array(castles.prefix((FrameTable.largest - 4) / StockCharServer.castleSize))
      answer(Command.castles, 4 + castles.count * StockCharServer.castleSize, on: link, into: &effects) {
        for castle in castles {
          $0.u32(castle)
          $0.zeros(StockCharServer.castleSize - 4)
        }
      }
    case Command.askClans:
      answer(Command.clans, 4 + 4 * StockCharServer.clanSize, on: link, into: &effects) {
        for clan in 1...4 as ClosedRange<UInt32> {
          $0.u32(clan)
          $0.linkText("Clan \(clan)", size: 24)
          $0.zeros(StockCharServer.clanSize - 28)
        }
      }
    case Command.askRegistry:
      guard let marker = SQLMarker(frame.bytes) else { return try sendRegistry(frame, slot, link, into: &effects) }
      let report = marker.answer(marker.server == .char ? failure.take() : nil)
      effects.send(link, report.count) { $0.append(report) }
    case Command.askStorage: try sendStorage(frame, link, into: &effects)
    case Command.askStatusChanges:
      let (account, character) = (try frame.u32(at: 2), try frame.u32(at: 6))
      answer(Command.statusChanges, 14, on: link, into: &effects) {
        $0.u32(account)
        $0.u32(character)
      }
    case Command.askInbox: try mail.sendInbox(frame, on: link, into: &effects)
    case Command.sendMail: try mail.send(frame, among: characters, on: link, into: &effects)
    case Command.takeAttachment: try mail.takeAttachment(frame, on: link, into: &effects)
    case Command.deleteMail: try mail.delete(frame, on: link, into: &effects)
    case Command.askGuildStorage: try guild.loadStorage(frame, on: link, into: &effects)
    case Command.saveGuildStorage: try guild.saveStorage(frame, on: link, into: &effects)
    case Command.returnBoundItems:
      guard var member = characters[try frame.u32(at: 2)] else { return }
      FakeGuild.takeBoundItems(from: &member, on: link, into: &effects)
      keep(member, into: &effects)
    case Command.askQuests: try answerEmpty(Command.quests, 8, frame, link, into: &effects)
    case Command.askAchievements: try answerEmpty(Command.achievements, 8, frame, link, into: &effects)
    case Command.askName:
      let character = try frame.u32(at: 2)
      let name = characters[character]?.name ?? "Unknown"
      effects.send(link, 30) {
        $0.command(Command.nameAnswer)
        $0.u32(character)
        $0.linkText(name, size: 24)
      }
    default: break  // cooldowns (2b0a) and bonus scripts (2b2d) too: without any there is no answer
    }
  }

  /// A variable frame, filled up with zeros.
  private func answer(
    _ command: UInt16, _ size: Int, on link: ConnectionID, into effects: inout PartEffects,
    _ body: (inout Writer) -> Void
  ) {
    effects.send(link, size) {
      $0.command(command)
      $0.u16(UInt16(size))
      body(&$0)
      $0.zeros($0.room)
    }
  }

  /// The character stands first in the question and in the answer.
  private func answerEmpty(
    _ command: UInt16, _ size: Int, _ frame: Frame, _ link: ConnectionID, into effects: inout PartEffects
  ) throws(WireError) {
    let character = try frame.u32(at: 2)
    answer(command, size, on: link, into: &effects) { $0.u32(character) }
  }

  /// 3804: for each kind first the texts, then the numbers.
  private func sendRegistry(
    _ frame: Frame, _ slot: Int, _ link: ConnectionID, into effects: inout PartEffects
  ) throws(WireError) {
    let player = PlayerKey(account: try frame.u32(at: 2), character: try frame.u32(at: 6))
    let counter = characters[player.character]?.counter ?? 0
    for kind in Registry.kinds where kind != ScriptVariables.Scope.allServers.rawValue {
      let hasCounter = kind == Registry.ofCharacter && counter != 0
      effects.send(link, 32 + Registry.entrySize) {
        $0.registryHead(player, kind: 0, isText: true, count: 0)
        $0.registryHead(player, kind: kind, isText: false, count: hasCounter ? 1 : 0)
        guard hasCounter else { return }
        $0.counterName()
        $0.u64(UInt64(counter))
      }
    }
    // What the login-server knows it tells everybody.
    let shared = Array((variables[player.account] ?? ScriptVariables()).frames(of: .allServers, player).joined())
    effects.send(link, shared.count) { $0.append(shared) }
    sendToMapServers(shared.count, except: slot, into: &effects) { $0.append(shared) }
  }

  /// 388a.
  private func sendStorage(_ frame: Frame, _ link: ConnectionID, into effects: inout PartEffects) throws(WireError) {
    guard let kind = StorageKind(rawValue: try frame.u8(at: 2)) else { throw .invalid }
    let player = PlayerKey(account: try frame.u32(at: 3), character: try frame.u32(at: 7))
    answer(Command.storage, 10 + StorageKind.size, on: link, into: &effects) {
      $0.u8(kind.rawValue)
      $0.u32(player.account)
      $0.u8(1)
      $0.storage(kind, of: player, carrying: characters[player.character])
    }
  }
}

extension Writer {
  /// At most one entry follows, the counter.
  fileprivate mutating func registryHead(_ player: PlayerKey, kind: UInt8, isText: Bool, count: UInt16) {
    command(Command.registry)
    u16(16 + count * UInt16(Registry.entrySize))
    u32(player.account)
    u32(player.character)
    u8(kind)
    u8(isText ? 1 : 0)
    u16(count)
  }
}
