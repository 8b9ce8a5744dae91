import MeshLab
import RathenaProtocol

/// What a bridge's relay says to the only shard of a world, on a host of class 0.
struct ScriptedRelay {
  private var variables: [[UInt8]: RelayMessage] = [:]
  private var lastVersion: UInt32 = 0
  private var source: UInt32 = 0

  /// For a map-server that has just been admitted.
  mutating func greet() -> [RelayMessage] {
    source += 1
    var hello = RelayMessage(.hello)
    hello.source = source
    return [hello] + variables.values.sorted { $0.request < $1.request }
      + [
        RelayMessage(.variablePages, body: [RelayMessage.pagesEnd]), RelayMessage(.leader, body: [1]),
        RelayMessage(.ready),
      ]
  }

  /// Throws for a message that needs a real bridge.
  mutating func answer(_ message: RelayMessage) throws -> RelayMessage? {
    switch message.route {
    case .variable: return write(message)
    case .all, .player, .shard: return message.receipt(receivers: 0)
    // A crossing leads back to this map-server.
    case .carry: return message
    case .character where message.topic == RelayTopic.queueNews.rawValue: return message
    // Only the firewall reads it.
    case .server where message.topic == RelayTopic.restoredPickup.rawValue: return nil
    // The scripted node keeps no answers. It passes them on as frames.
    case .server where message.topic == RelayTopic.answer.rawValue: return nil
    default: throw LabError("the scripted node cannot relay topic \(message.topic) by route \(message.route)")
    }
  }

  /// Returns the echo, unless the write was conditional and is outdated.
  private mutating func write(_ message: RelayMessage) -> RelayMessage? {
    let isCurrent = variables[message.target].map { $0.request == message.request } ?? !message.body.isEmpty
    guard isCurrent || message.topic != RelayTopic.initialVariable.rawValue else { return nil }
    lastVersion += 1
    var echo = message
    echo.request = lastVersion
    variables[message.target] = message.body.isEmpty ? nil : echo
    echo.source = source
    return echo
  }
}
