extension ServiceContract {
  /// Client checks and blocks.
  static let clients: ServiceContract = ServiceContract(
    requests: [ClientsRequest.self, BlockRequest.self, UnblockRequest.self],
    replies: [ReplySchema(ClientsReply.self, "clients")],
    errors: [.clientBlockRefused, .clientSubjectInvalid])
}

/// Answered by `ClientsReply`.
package struct ClientsRequest: ServiceRequest {
  package static let verb: String = "clients"
  package static let isForBridge: Bool = true

  /// An account id or an address. `nil` asks about the whole mesh.
  package let name: String?

  package init(name: String?) { self.name = name }

  package func validate() throws(Fault) { try validate(name: name) }
}

/// Blocks an account id or an address. Answered by `ClientsReply`.
package struct BlockRequest: ServiceRequest {
  package static let verb: String = "clients.block"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true
  package static let allowedSeconds: ClosedRange<Int> = 1...86_400

  package let name: String
  package let seconds: Int

  package init(name: String, seconds: Int) { (self.name, self.seconds) = (name, seconds) }

  package var target: String? { name }

  package func validate() throws(Fault) {
    try validate(name: name)
    guard BlockRequest.allowedSeconds.contains(seconds) else {
      throw Fault(.badRequest, ["reason": "`seconds` is not from 1 to 86400"])
    }
  }
}

/// Lifts the block of an account id or an address. Answered by `ClientsReply`.
package struct UnblockRequest: ServiceRequest {
  package static let verb: String = "clients.unblock"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  package let name: String

  package init(name: String) { self.name = name }

  package var target: String? { name }

  package func validate() throws(Fault) { try validate(name: name) }
}

extension ErrorCode {
  package static let clientBlockRefused: ErrorCode = ErrorCode(
    "M270", "block not changed", "nothing was changed: {reason}", help: "mesh-ctl clients",
    """
    The serving bridge keeps the blocks of all doors, so `mesh-ctl clients block` and `unblock` must run on a class 0 \
    host that reaches it. It keeps up to 1,024 blocks for all doors. An IPv6 address stands for its /64 network.
    """)

  package static let clientSubjectInvalid: ErrorCode = ErrorCode(
    "M271", "not an account or address", "`{subject}` is neither an account id nor an IP address",
    help: "mesh-ctl players",
    """
    Doors know a client by its account id, such as 2000001, and its address, such as 192.0.2.7. `mesh-ctl player NAME` \
    shows the account of a character.
    """)
}
