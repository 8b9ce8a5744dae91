/// What one service of the node adds to the control socket: its requests, replies, errors and warnings.
package struct ServiceContract: Sendable {
  package static let all: [ServiceContract] = [
    .node, .certificates, .shards, .state, .worlds, .voters, .bridge,
    .deploy, .callSites, .gameLogs, .drills, .calls, .clients, .firewall, .database, .crashes, .backups,
    .overload, .home, .keptSaves, .settings, .maintenance, .rewards,
  ]

  package var requests: [any ServiceRequest.Type] = []
  var replies: [ReplySchema] = []
  var errors: [ErrorCode] = []

  /// Traps if two requests share a verb.
  static let requestsByVerb: [String: any ServiceRequest.Type] = Dictionary(
    uniqueKeysWithValues: all.flatMap(\.requests).map { ($0.verb, $0) })
}

/// A request to a service. The stored properties are the JSON fields beside `control` and `request`.
/// Each name must be one word, because the node reads them without converting their case.
/// A field with a default, a limit or another form in JSON is a `RequestField`.
package protocol ServiceRequest: Codable, Hashable, Sendable {
  static var verb: String { get }
  /// Such a request needs a privileged user, and is audited.
  static var changesSomething: Bool { get }
  /// The same for one request, where its fields decide.
  var changesSomething: Bool { get }
  /// False for changes that another log records.
  static var isAudited: Bool { get }
  /// Only the serving bridge can answer it, so a class 0 host passes it there.
  static var isForBridge: Bool { get }
  /// What the audit log names as changed.
  var target: String? { get }
  /// Why, in the words of whoever asked.
  var auditReason: String? { get }
  /// The node calls this before the service sees the request.
  func validate() throws(Fault)
}

extension ServiceRequest {
  package var verb: String { Self.verb }
  package static var changesSomething: Bool { false }
  package var changesSomething: Bool { Self.changesSomething }
  package static var isAudited: Bool { true }
  package static var isForBridge: Bool { false }
  package var target: String? { nil }
  package var auditReason: String? { nil }
  package func validate() throws(Fault) {}

  func validate(name: String?) throws(Fault) {
    guard let name, name.isEmpty || name.utf8.count > 256 else { return }
    throw Fault(.badRequest, ["reason": "`name` is empty or too long"])
  }
}
