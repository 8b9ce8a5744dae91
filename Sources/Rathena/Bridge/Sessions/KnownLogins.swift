package import RathenaProtocol
package import Wire

/// What a player's ordinary login has told: enough to announce him to another map-server without his client.
package struct KnownLogin: Hashable, Sendable {
  package let player: DoorPlayer
  package let loginID2: UInt32
  /// As a map-server says it in a 2b05.
  package let sex: UInt8
  /// As it stands in 2b26.
  package let clientAddress: UInt32
  package let group: UInt32
  /// Where he wakes up when he dies. Nil for a build whose data are not known so far.
  package internal(set) var savePoint: DoorPlace?
  /// See `EntryLayout`. Stored only after a save point, which every build with a device has.
  package let device: [UInt8]

  package init(
    player: DoorPlayer, loginID2: UInt32, sex: UInt8, clientAddress: UInt32, group: UInt32, savePoint: DoorPlace?,
    device: [UInt8] = []
  ) {
    self.player = player
    self.loginID2 = loginID2
    self.sex = sex
    self.clientAddress = clientAddress
    self.group = group
    self.savePoint = savePoint
    self.device = device
  }

  /// Of the longest one as bytes.
  package static let sizeLimit = 46 + EntryLayout.deviceLimit

  /// - Throws: `trailing` when more follows.
  package init(from reader: inout Reader) throws(WireError) {
    player = try reader.doorPlayer()
    loginID2 = try reader.u32()
    sex = try reader.u8()
    clientAddress = try reader.u32()
    group = try reader.u32()
    savePoint = reader.isAtEnd ? nil : try reader.doorPlace()
    device = reader.isAtEnd ? [] : Array(try reader.take(Int(try reader.u8())))
    guard device.count <= EntryLayout.deviceLimit else { throw .tooLarge }
    guard reader.isAtEnd else { throw .trailing }
  }

  package func write(into writer: inout Writer) {
    writer.doorPlayer(player)
    writer.u32(loginID2)
    writer.u8(sex)
    writer.u32(clientAddress)
    writer.u32(group)
    guard let savePoint else { return }
    writer.doorPlace(savePoint)
    guard !device.isEmpty else { return }
    writer.u8(UInt8(device.count))
    writer.append(device)
  }
}

extension KnownLogin {
  /// An `@autotrade` shop has no client.
  var isShop: Bool { player.loginID1 == 0 && loginID2 == 0 }

  /// The frame has the address in network order.
  var alias: AddressAlias? { AddressAlias(ipv4: clientAddress.byteSwapped) }

  /// A 2afd for a player who changes map-servers.
  func entryFrame(status: [UInt8]) -> [UInt8] {
    let size: Int = EntryLayout.headerSize + device.count + status.count
    return written(size) {
      $0.command(Command.authAccepted)
      $0.u16(UInt16(truncatingIfNeeded: size))
      $0.u32(player.key.account)
      $0.u32(player.loginID1)
      $0.u32(loginID2)
      $0.u32(0)
      $0.u32(group)
      $0.u8(1)
      $0.append(device)
      $0.append(status)
    }
  }

  var lateLogoutRequest: RelayMessage {
    var request: RelayMessage = RelayMessage(.lateLogout, body: written(4) { $0.u32(player.loginID1) } + [sex])
    (request.account, request.actor) = (player.key.account, player.key.character)
    return request
  }

  /// 2b05. The group and the login ids are those that the char-server has stated, whatever a map-server says.
  func changeServerFrame(to place: DoorPlace, _ address: LinkAddress, _ dialect: LinkDialect) -> [UInt8] {
    var size = 53
    if case .fixed(let measured) = dialect.toCharServer.length(of: Command.changeServer) { size = max(size, measured) }
    var bytes = [UInt8](repeating: 0, count: size)
    bytes.overwrite(at: 0) {
      $0.command(Command.changeServer)
      $0.u32(player.key.account)
      $0.u32(player.loginID1)
      $0.u32(loginID2)
      $0.u32(player.key.character)
      $0.doorPlace(place)
      $0.linkAddress(address)
      $0.u8(sex)
      $0.u32(clientAddress)
      $0.u32(group)
      $0.append(Array(device.prefix(size - 53)))
    }
    return bytes
  }
}
