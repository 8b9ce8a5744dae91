import MeshLab
import RathenaProtocol
import Wire

/// Where clients log in, and how to split what they receive.
struct GameServer {
  let login: LinkAddress
  let characters: LinkAddress
  let packets: FrameTable

  /// - Parameter packets: measured lengths of the packets that the build sends.
  init(loginServer: String, charServer: String, packets: [UInt16: Int16]) throws {
    guard let login = Endpoint(loginServer).flatMap(LinkAddress.init),
      let characters = Endpoint(charServer).flatMap(LinkAddress.init)
    else { throw LabError("\(loginServer) or \(charServer) is not an IPv4 address with a port") }
    guard let shipped = FrameTable.client(date: 2021_11_03) else { preconditionFailure("a shipped table is missing") }
    (self.login, self.characters, self.packets) = (login, characters, shipped.overridden(by: packets))
  }
}
