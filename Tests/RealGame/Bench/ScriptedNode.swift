import Glibc
import MeshLab
import RathenaProtocol

/// Stands in for a node and a bridge: keeps the records of one shard, and connects its map-server to the char-server.
final class ScriptedNode: LoopGuest {
  /// The extension's answer to `restore`.
  struct Restoration {
    let sent: Int
    let applied: Int
    let dropped: Int
  }

  /// As of the last commit.
  private(set) var records: [MapRecordKey: [UInt8]] = [:]
  /// `nil` until the map-server that was admitted last has answered.
  private(set) var restoration: Restoration?
  /// Sees each batch of the serving map-server after it is applied.
  var onBatch: (MapServerLink.Batch) -> Void = { _ in }
  let charServer: CharServerSession
  private let machine: Machine
  private let dialect: LinkDialect
  private var relay: ScriptedRelay = ScriptedRelay()
  private var links: [MapServerLink] = []
  /// The frames of each standby, which the char-server gets at its admission.
  private var held: [ObjectIdentifier: [GamePacket]] = [:]
  private var admitted: MapServerLink?
  /// Until the char-server has welcomed the admitted map-server, its frames are answers to the previous one.
  private var isWelcomed: Bool = false
  private var sentRecords: Int = 0
  private var problems: [String] = []

  init(on machine: Machine, dialect: LinkDialect) throws {
    (self.machine, self.dialect) = (machine, dialect)
    charServer = try CharServerSession(on: machine, dialect: dialect)
  }

  /// For one more map-server. The char-server must have accepted the node's login.
  func addLink() throws -> MapServerLink {
    let link = try MapServerLink(on: machine, dialect: dialect)
    links.append(link)
    return link
  }

  /// Whether the map-server has loaded, and waits for its admission.
  func isStandby(_ link: MapServerLink) -> Bool {
    held[ObjectIdentifier(link)]?.contains { $0.id == RathenaProtocol.Command.mapList } == true
  }

  /// Lets a standby restore the records and serve. The previous map-server's link must have closed.
  func admit(_ link: MapServerLink, at ipv4: UInt32) {
    precondition(isStandby(link) && admitted?.isClosed != false, "only one map-server may serve")
    (admitted, isWelcomed, restoration) = (link, false, nil)
    charServer.announce(ipv4)
    for frame in held.removeValue(forKey: ObjectIdentifier(link)) ?? [] { charServer.send(frame) }
  }

  /// Tells the serving map-server that another one has `map`. A player who crosses to it comes back on `substitute`.
  func announce(_ map: String, leadingTo substitute: String) {
    admitted?.deliver(charServer.divertCrossings(to: map, onto: substitute))
  }

  /// Says that a character who has crossed has left the game.
  func withdraw(_ character: Int) {
    var message = RelayMessage(topic: RelayTopic.presence.rawValue, .player)
    message.actor = UInt32(character)
    admitted?.send(.relay(message))
  }

  /// The extension's reports and the faults of all links since the last call.
  func takeProblems() -> [String] {
    defer { problems = [] }
    return problems + (charServer.isOpen ? [] : ["the char-server has closed the node's connection"])
  }

  var interests: [pollfd] { links.map(\.interest) + [charServer.interest] }

  /// Throws nothing, because the error would end an unrelated wait, possibly one on the single map-server.
  func serve() {
    noteFailure { for frame in try charServer.receive() { deliver(frame) } }
    for link in links {
      noteFailure { for event in try link.receive() { handle(event, of: link) } }
      link.flush()
    }
    links.removeAll(where: \.isClosed)
  }

  private func noteFailure(_ body: () throws -> Void) {
    do { try body() } catch { problems.append("\(error)") }
  }

  /// As if the char-server had sent it.
  func deliver(_ frame: GamePacket) {
    guard let admitted, !admitted.isClosed else { return }
    if isWelcomed { return admitted.deliver(frame) }
    guard frame.id == RathenaProtocol.Command.welcome else { return }
    (isWelcomed, sentRecords) = (true, records.count)
    for (key, value) in records { admitted.send(.change(MapRecordChange(key, value))) }
    admitted.send(.restore(hasState: !records.isEmpty, isReduced: false))
    admitted.deliver(frame)
    for message in relay.greet() { admitted.send(.relay(message)) }
  }

  private func handle(_ event: MapServerLink.Event, of link: MapServerLink) {
    switch event {
    case .batch(let batch): link === admitted ? apply(batch, of: link) : hold(batch, of: link)
    case .restored(let applied, let dropped):
      restoration = Restoration(sent: sentRecords, applied: applied, dropped: dropped)
    case .problem(let text): problems.append(text)
    }
  }

  private func apply(_ batch: MapServerLink.Batch, of link: MapServerLink) {
    if batch.replacesAll { records = [:] }
    for change in batch.changes { records[change.key] = change.value }
    for message in batch.relays {
      noteFailure { if let answer = try relay.answer(message) { link.send(.relay(answer)) } }
    }
    // The char-server would take the players who have yet to re-enter for lost.
    for frame in batch.frames where frame.id != RathenaProtocol.Command.userList { charServer.send(frame) }
    onBatch(batch)
  }

  private func hold(_ batch: MapServerLink.Batch, of link: MapServerLink) {
    if !batch.changes.isEmpty || !batch.relays.isEmpty { problems.append("a standby has sent records or messages") }
    for frame in batch.frames {
      if frame.id == RathenaProtocol.Command.login {
        charServer.greeting.forEach(link.deliver)
      } else {
        held[ObjectIdentifier(link), default: []].append(frame)
      }
    }
  }
}
