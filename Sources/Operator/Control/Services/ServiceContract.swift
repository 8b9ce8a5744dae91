/// What one service of the node adds to the control socket: its requests, replies, errors and warnings.
package struct ServiceContract: Sendable {
  package static let all: [ServiceContract] = [
    .deploy, .callSites, .gameLogs, .drills, .calls, .clients, .firewall, .database, .crashes, .backups,
    .overload, .home, .keptSaves, .settings, .maintenance, .rewards,
  ]

  package var requests: [any ServiceRequest.Type] = []
  var replies: [ReplySchema]
  var errors: [ErrorCode] = []

  static func request(called verb: String) -> (any ServiceRequest.Type)? {
    all.lazy.flatMap(\.requests).first { $0.verb == verb }
  }
}

/// A request to a service. The stored properties are the JSON fields beside `control` and `request`.
/// Each name must be one word, because the node reads them without converting their case.
package protocol ServiceRequest: Codable, Hashable, Sendable {
  static var verb: String { get }
  /// Such a request needs a privileged user, and is audited.
  static var changesSomething: Bool { get }
  /// Only the serving bridge can answer it, so a class 0 host passes it there.
  static var isForBridge: Bool { get }
  /// What the audit log names as changed.
  var target: String? { get }
  /// The node calls this before the service sees the request.
  func validate() throws(Fault)
}

extension ServiceRequest {
  package static var changesSomething: Bool { false }
  package static var isForBridge: Bool { false }
  package var target: String? { nil }
  package func validate() throws(Fault) {}

  func validate(name: String?) throws(Fault) {
    guard let name, name.isEmpty || name.utf8.count > 256 else { return }
    throw Fault(.badRequest, ["reason": "`name` is empty or too long"])
  }
}

/// Lets `ControlRequest` hold and compare the request of any service.
package struct AnyServiceRequest: Hashable, Sendable {
  package let fields: any ServiceRequest

  package static func == (left: Self, right: Self) -> Bool { AnyHashable(left.fields) == AnyHashable(right.fields) }
  package func hash(into hasher: inout Hasher) { fields.hash(into: &hasher) }
}

extension AnyServiceRequest: Encodable {
  package func encode(to encoder: any Encoder) throws { try fields.encode(to: encoder) }
}

extension ControlRequest {
  package static func service(_ request: any ServiceRequest) -> ControlRequest {
    .ofService(AnyServiceRequest(fields: request))
  }

  /// `nil` for the requests that are cases of this type.
  package var serviceRequest: (any ServiceRequest)? {
    if case .ofService(let request) = self { request.fields } else { nil }
  }
}
