import Configuration
import Control
import Logging
import NodeRuntime
import RathenaDoor
import RathenaProtocol
import Wire

extension ClientRules {
  init(_ options: ClientOptions) {
    self.init()
    (playersPerAddress, packetRate) = (options.playersPerAddress, options.packetRate)
    (onFlood, onKindRate) = (ClientResponse(options.onFlood), ClientResponse(options.onKindRate))
    (onClock, onRegularity) = (ClientResponse(options.onClock), ClientResponse(options.onRegularity))
    blockSeconds = UInt32(options.blockTime.seconds)
    allowed = options.allow.compactMap(AllowedRange.init)
  }
}

extension ClientResponse {
  fileprivate init(_ option: ClientOptions.Response) {
    self =
      switch option {
      case .log: .log
      case .throttle: .throttle
      case .disconnect: .disconnect
      case .block: .block
      }
  }

  var reported: ClientsReply.Finding.Response {
    switch self {
    case .log: .log
    case .throttle: .throttle
    case .disconnect: .disconnect
    case .block: .block
    }
  }
}

extension ClientCheck {
  var name: String {
    switch self {
    case .connections: "connections"
    case .connectionRate: "connection_rate"
    case .blocked: "blocked"
    case .login: "login"
    case .state: "state"
    case .length: "length"
    case .unknownPacket: "unknown_packet"
    case .text: "text"
    case .packetRate: "packet_rate"
    case .byteRate: "byte_rate"
    case .kindRate: "kind_rate"
    case .clock: "clock"
    case .regularity: "regularity"
    case .idle: "idle"
    case .hostTransfer: "host_transfer"
    case .hostRate: "host_rate"
    case .hostPacket: "host_packet"
    case .files: "files"
    }
  }
}

extension ClientFinding {
  func evidence(hostName: (HostID) -> String) -> String {
    let (id, origin) = (packet.paddedHex, measured > 1 ? "subnet" : "address")
    let mapHost = "map host " + (host.map(hostName) ?? "unknown")
    return switch check {
    case .connections: "over \(limit) connections from one \(origin)"
    case .connectionRate where response == .block: "kept connecting and flooding after refusals"
    case .connectionRate: "over \(limit) new connections a second from one \(origin)"
    case .blocked: "connected while blocked"
    case .login: "the bridge did not expect this login"
    case .state where limit > 0 && packet == 0: "over \(limit) bytes before the login was complete"
    case .state where limit > 0: "over \(limit) game packets before the login was complete"
    case .state where packet == 0: "the first packet at the char door is not a login"
    case .state: "a second login packet"
    case .length where limit > 0: "packet \(id) has \(measured) bytes, and \(limit) are the most"
    case .length: "packet \(id) is shorter than its header"
    case .unknownPacket: "packet \(id) is not in the build profile"
    case .text: "control characters in the text of packet \(id)"
    case .packetRate: "over \(limit) \(packet == 0 ? "segments" : "packets") a second"
    case .byteRate: "over \(limit) bytes a second"
    case .kindRate: "over \(limit) \(kind) packets a second"
    case .clock: "the clock ran at \(measured)% for three minutes"
    case .regularity: "half an hour of " + botFeatures.joined(separator: ", ")
    case .idle: "silent for a minute"
    case .hostTransfer: "\(mapHost) tried to send the client to \(Endpoint(ipv4: measured, port: 0).addressText)"
    case .hostRate: "\(mapHost) sent over \(limit) bytes a second"
    case .hostPacket: "\(mapHost) sent the unknown or malformed packet \(id)"
    case .files: "mesh-connect reports \(Plural.of(Int(measured), "file")) missing or changed"
    }
  }

  private var botFeatures: [String] {
    let words: [(BotFeatures, String)] = [
      (.repeating, "equal intervals"), (.uniform, "few distinct intervals"), (.tireless, "no pauses"),
      (.mute, "no chat, emotes or name lookups"),
    ]
    return words.filter { BotFeatures(rawValue: measured).contains($0.0) }.map(\.1)
  }
}

extension Announcement {
  init(_ finding: ClientFinding, own: HostID, hostName: (HostID) -> String) {
    let client = [finding.account.map { "account \($0)" }, finding.address.map { "at \($0)" }].compactMap(\.self)
    self.init(
      name: EventName(rawValue: "client.finding"), level: finding.response == .log ? .info : .notice, subject: own,
      text: (["client"] + client).joined(separator: " ")
        + ": \(finding.evidence(hostName: hostName)) (\(finding.check.name), \(finding.response))")
  }
}
