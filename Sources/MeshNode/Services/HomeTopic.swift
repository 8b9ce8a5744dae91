import Control
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// The first byte of a message between the nodes of class 0 hosts.
enum HomeTopic: UInt8 {
  /// A `HomePacket`.
  case packet = 0
  /// Followed by a charter, if the host is to adopt one.
  case survey = 1
  /// A `HomeSurveyReply` as JSON.
  case surveyReply = 2
  /// Followed by a charter's stamp in decimal: a host that has stored this charter is to replicate.
  case replicate = 3
  /// A `BookMessage`.
  case book = 4
  /// A `ForwardedMessage`.
  case control = 5
  /// A message of `MessengerService`. Release 0.5.0 has used the number 6.
  case messenger = 7
}

extension NodeEvent {
  func message(about topic: HomeTopic) -> (host: HostID, body: ArraySlice<UInt8>)? {
    guard case .rathena(.fromHome(let host, let bytes)) = self, bytes.first == topic.rawValue else { return nil }
    return (host, bytes.dropFirst())
  }
}

extension Service {
  var isOperators: Bool { identity.certificate.trustClass == 0 }

  /// Whether this host and that one have the same book, and answer each other's commands.
  func sharesBook(_ host: HostID) -> Bool {
    isOperators && identity.roster.certificate(of: host)?.trustClass == 0
  }

  /// Whether the host needs the rules for players' connections, which name addresses.
  func needsClientRules(_ host: HostID) -> Bool {
    identity.roster.certificate(of: host).map { $0.trustClass == 0 || !$0.roles.isDisjoint(with: [.door, .bridge]) }
      ?? false
  }

  func requireOperatorsHost() throws(Fault) {
    guard isOperators else { throw Fault(.notSteward, ["steward": "a class 0 host"]) }
  }

  func send(_ body: [UInt8], about topic: HomeTopic, to host: HostID) {
    gather(.rathena(.toHome(host, [topic.rawValue] + body)))
  }

  /// By the newest world, because a host needs that world's files before it can activate it.
  func mayOwnShards(_ host: HostID) -> Bool {
    let certificate: Certificate? = host == identity.host ? identity.certificate : identity.roster.certificate(of: host)
    let limit: UInt8 = serviceShell.worldStore.newestWhole?.world.settings.ownersTrustClass ?? 0
    return certificate.map { $0.trustClass <= limit } ?? false
  }
}
