package import RathenaProtocol
import Wire

/// A login-server that accepts any password. The digits of a user name give the account, counted from 2,000,000.
package struct FakeLoginServer: Part {
  private static let requestSize: Int = 55
  private static let answerSize: Int = 224

  private let charServer: LinkAddress
  private var requests: [ConnectionID: [UInt8]] = [:]
  private var logins: UInt32 = 0

  package init(charServer: LinkAddress) { self.charServer = charServer }

  package var deadline: UInt64? { nil }

  package mutating func handle(_ input: PartInput, now: UInt64, into effects: inout PartEffects) {
    switch input {
    case .opened(let connection): requests[connection] = []
    case .received(let connection, let bytes):
      requests[connection]?.append(contentsOf: bytes)
      guard let request = requests[connection], request.count >= FakeLoginServer.requestSize else { return }
      requests[connection] = nil
      let digits = request[6..<30].filter { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
      accept(2_000_000 &+ (UInt32(String(decoding: digits, as: UTF8.self)) ?? 0), on: connection, &effects)
    case .closed(let connection): requests[connection] = nil
    case .due: break
    case .stop: effects.steps.append(.end(0))
    }
  }

  private mutating func accept(_ account: UInt32, on connection: ConnectionID, _ effects: inout PartEffects) {
    logins &+= 1
    effects.send(connection, FakeLoginServer.answerSize) { writer in
      writer.u16(ClientPacket.loggedIn)
      writer.u16(UInt16(FakeLoginServer.answerSize))
      for value in [logins, account, ~logins] { writer.u32(value) }
      writer.zeros(ClientPacket.charServerListOffset - writer.count)
      writer.clientAddress(charServer)
      writer.zeros(FakeLoginServer.answerSize - writer.count)
    }
  }
}
