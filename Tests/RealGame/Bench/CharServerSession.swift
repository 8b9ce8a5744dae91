import Glibc
import MeshLab
import RathenaProtocol
import Wire

/// The scripted node's connection to the real char-server, which takes it for one map-server that never stops.
final class CharServerSession {
  /// What the char-server needs to let a player change map-servers.
  private struct Login {
    let request: AuthRequestFrame
    var secondToken: UInt32 = 0
    var group: UInt32 = 0
    var device: [UInt8] = []
  }

  /// The answers to the login, which every map-server needs.
  private(set) var greeting: [GamePacket] = []
  /// Accounts whose change of map-servers the char-server has answered, and whether it has agreed.
  private(set) var changes: [Int: Bool] = [:]
  private let connection: GameConnection
  private let dialect: LinkDialect
  private var address: LinkAddress = LinkAddress(ipv4: 0, port: Rathena.mapPort)
  private var logins: [UInt32: Login] = [:]
  /// Where every crossing leads.
  private var crossingGoal: String?
  /// Accounts whose change of map-servers the map-server has asked for.
  private var crossing: Set<Int> = []

  init(on machine: Machine, dialect: LinkDialect) throws {
    self.dialect = dialect
    connection = try machine.visit {
      try GameConnection(
        to: LinkAddress(ipv4: INADDR_LOOPBACK, port: Rathena.charPort), from: 0, packets: dialect.toMapServer)
    }
    write(written(LoginFrame.size) { $0.loginFrame(user: "s1", password: "p1", address: address) })
  }

  var isOpen: Bool { connection.isOpen }
  var isLoggedIn: Bool { greeting.last?.id == Int(RathenaProtocol.Command.storageTable) }

  var interest: pollfd {
    let events = Int16(POLLIN | (connection.wantsToWrite ? POLLOUT : 0))
    return pollfd(fd: isOpen ? connection.descriptor : -1, events: events, revents: 0)
  }

  /// Players who log in from now on are sent to this address.
  func announce(_ ipv4: UInt32) {
    address.ipv4 = ipv4
    send(GamePacket(Int(RathenaProtocol.Command.ownAddress), .u32(Int(ipv4.byteSwapped))))
  }

  /// Returns the frame that announces `map` as another map-server's.
  func divertCrossings(to map: String, onto substitute: String) -> GamePacket {
    crossingGoal = substitute
    return GamePacket(variable: 0x2b04, .raw(written(6) { $0.linkAddress(.virtual) }, size: 6), .text(map, size: 16))
  }

  /// - Parameter frame: of a map-server, in upstream's form.
  func send(_ frame: GamePacket) {
    if frame.id == RathenaProtocol.Command.changeServer, let goal = crossingGoal.flatMap({ LinkMapName($0) }) {
      crossing.insert(frame.u32(at: 2))
      var diverted: [UInt8] = frame.bytes
      diverted.replaceSubrange(18..<34, with: written(16) { $0.linkMapName(goal) })
      diverted.replaceSubrange(38..<44, with: written(6) { $0.linkAddress(address) })
      return write(diverted)
    }
    frame.bytes.withUnsafeBytes { bytes in
      if frame.id == RathenaProtocol.Command.authRequest,
        let request = try? AuthRequestFrame(Frame(bytes, table: dialect.toCharServer))
      {
        logins[request.player.account] = Login(request: request)
      }
      write(dialect.storage.written(bytes, table: dialect.toCharServer) ?? frame.bytes)
    }
  }

  /// Asks for another entry of a player who is online, as the bridge does. The answer appears in `changes`.
  func requestEntry(of account: Int, at place: Stage.Place) throws {
    guard let login = logins[UInt32(account)], let map = LinkMapName(place.map) else {
      throw LabError("account \(account) has not entered, or \(place.map) is no map")
    }
    guard case .fixed(let size) = dialect.toCharServer.length(of: RathenaProtocol.Command.changeServer) else {
      throw LabError("frame 2b05 has no fixed length in this build")
    }
    let request = login.request
    let frame = written(size + login.device.count) {
      $0.u16(RathenaProtocol.Command.changeServer)
      for field in [request.player.account, request.loginID1, login.secondToken, request.player.character] {
        $0.u32(field)
      }
      $0.linkMapName(map)
      for coordinate in [place.x, place.y] { $0.u16(UInt16(coordinate)) }
      $0.linkAddress(address)
      $0.u8(request.sex)
      for field in [request.clientAddress, login.group] { $0.u32(field) }
      $0.append(login.device)
    }
    changes[account] = nil
    write(Array((frame + repeatElement(0, count: size)).prefix(size)))
  }

  /// Returns the frames for the map-server that have arrived, in upstream's form.
  func receive() throws -> [GamePacket] {
    guard isOpen else { return [] }
    connection.flush()
    return try connection.receive().compactMap { native in
      var frame = native
      let fits = native.bytes.withUnsafeBytes { dialect.storage.read($0) { frame = GamePacket(bytes: [UInt8]($0)) } }
      guard fits else { throw LabError("frame \(String(native.id, radix: 16)) of the char-server is too long") }
      return try isForMapServer(frame) ? frame : nil
    }
  }

  private func isForMapServer(_ frame: GamePacket) throws -> Bool {
    guard isLoggedIn else {
      greeting.append(frame)
      return false
    }
    if frame.id == RathenaProtocol.Command.changeServerAnswer {
      changes[frame.u32(at: 2)] = frame.u32(at: 6) != 0
      return crossing.remove(frame.u32(at: 2)) != nil
    }
    guard frame.id == RathenaProtocol.Command.authAccepted else { return true }
    try frame.bytes.withUnsafeBytes { bytes in
      let entry = try AuthAcceptedFrame(Frame(bytes, table: dialect.toMapServer), dialect.character.entry)
      logins[entry.player.account]?.secondToken = entry.loginID2
      logins[entry.player.account]?.group = entry.group
      logins[entry.player.account]?.device = [UInt8](entry.device)
    }
    return true
  }

  private func write(_ bytes: [UInt8]) { connection.send(GamePacket(bytes: bytes)) }
}
