package import Wire

/// A map-server that may use the proxy.
package struct ProxyUser: Equatable {
  package let number: UInt64
  package let shard: ShardID
  /// Other programs of the machine can reach the ports too.
  package let token: String
  /// 0 until the process has started.
  package var process: Int32 = 0
  package var isLoading: Bool = true
  /// Otherwise it has only been a standby.
  package var hasOwnedShard: Bool = false
  /// Of rAthena's first connection, with its code page. The node keeps them for the next `mesh-sql`.
  package var settings: SessionSettings = SessionSettings()

  package init(number: UInt64, shard: ShardID, token: String) {
    (self.number, self.shard, self.token) = (number, shard, token)
  }

  /// The MySQL user name. It holds the token, so the password is not checked.
  package static func name(token: String, isLog: Bool) -> String { (isLog ? "log-" : "map-") + token }
}

/// From the node to its `mesh-sql`.
package enum ProxyOrder: Equatable {
  /// Of an order or a report.
  package static let sizeLimit: Int = 4 << 20

  /// A new map-server, or a change of a known one.
  case user(ProxyUser)
  case userEnded(UInt64)
  case fromBridge([UInt8])
  case fromHost(HostID, isTrusted: Bool, [UInt8])
  /// Answers `ProxyReport.check`.
  case verdict(id: UInt64, Result<SQLStatement, SQLRefusal>)
  /// For a backup, scripts that can wait get no new turn for so long. 0 ends the pause.
  case pause(milliseconds: UInt32)
  /// Only with failover of home: whether this host is the serving bridge, and so grants the turns.
  case isHome(Bool)
  /// Home is about to move. `ProxyReport.drained` follows within 12 s.
  case drain

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decoded { reader throws(WireError) in
      switch try reader.u8() {
      case 1:
        let (process, flags, settings) = try (reader.u32(), reader.flags(), reader.settings())
        var user = try ProxyUser(number: reader.u64(), shard: reader.shardID(), token: reader.restAsText())
        (user.process, user.isLoading, user.hasOwnedShard) = (Int32(bitPattern: process), flags[0], flags[1])
        user.settings = settings
        return .user(user)
      case 2: return .userEnded(try reader.u64())
      case 3: return .fromBridge(try reader.restAsBytes())
      case 4: return try .fromHost(reader.hostID(), isTrusted: reader.u8() == 1, reader.restAsBytes())
      case 5: return try .verdict(id: reader.u64(), .success(reader.statement()))
      case 6:
        let (id, flags) = try (reader.u64(), reader.flags())
        return .verdict(id: id, .failure(SQLRefusal(try reader.restAsText(), isPassing: flags[0])))
      case 7: return .pause(milliseconds: try reader.u32())
      case 8: return .isHome(try reader.u8() == 1)
      case 9: return .drain
      default: throw .invalid
      }
    }
  }

  package var bytes: [UInt8] {
    var bytes: [UInt8]
    switch self {
    case .user(let user):
      bytes = [1]
      bytes.put(user.process)
      bytes.put(flags: user.isLoading, user.hasOwnedShard)
      bytes.put(user.settings)
      bytes.put(user.number, user.shard.rawValue)
      bytes += user.token.utf8
    case .userEnded(let number):
      bytes = [2]
      bytes.put(number)
    case .fromBridge(let packet): bytes = [3] + packet
    case .fromHost(let host, let isTrusted, let packet):
      bytes = [4]
      bytes.put(host.rawValue)
      bytes.put(flags: isTrusted)
      bytes += packet
    case .verdict(let id, .success(let statement)):
      bytes = [5]
      bytes.put(id)
      bytes.put(statement)
    case .verdict(let id, .failure(let refusal)):
      bytes = [6]
      bytes.put(id)
      bytes.put(flags: refusal.isPassing)
      bytes += refusal.reason.utf8
    case .pause(let milliseconds):
      bytes = [7]
      bytes.put(milliseconds)
    case .isHome(let isHome): bytes = [8, isHome ? 1 : 0]
    case .drain: bytes = [9]
    }
    return bytes
  }
}

/// Where the proxy listens, on 127.0.0.1.
package struct ProxyPorts: Equatable, Sendable {
  package let mysql: UInt16
  /// For the extension.
  package let scripts: UInt16

  package init(mysql: UInt16, scripts: UInt16) { (self.mysql, self.scripts) = (mysql, scripts) }
}

/// From `mesh-sql` to its node.
package enum ProxyReport: Equatable {
  case listening(ProxyPorts)
  case toBridge([UInt8])
  case toHost(HostID, [UInt8])
  /// A volunteer's statement, for comparison with the approved call sites.
  case check(id: UInt64, HostID, ShardID, isLog: Bool, text: [UInt8])
  /// One second of a map-server that has used the operator's database, or whose game loop has waited for a database.
  case activity(server: UInt64, statements: UInt32, hasBlocked: Bool)
  /// A statement was refused, is lost, or holds up a map-server's start.
  case problem(ShardID, String)
  case settings(server: UInt64, SessionSettings)
  /// Unless `isComplete`, a statement may still be under way.
  case drained(isComplete: Bool)
  /// Only with `--hold-writes`.
  case trial(TrialStatement)

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decoded { reader throws(WireError) in
      switch try reader.u8() {
      case 1: return try .listening(ProxyPorts(mysql: reader.u16(), scripts: reader.u16()))
      case 2: return .toBridge(try reader.restAsBytes())
      case 3: return try .toHost(reader.hostID(), reader.restAsBytes())
      case 4:
        return try .check(
          id: reader.u64(), reader.hostID(), reader.shardID(), isLog: reader.u8() == 1, text: reader.restAsBytes())
      case 5: return try .activity(server: reader.u64(), statements: reader.u32(), hasBlocked: reader.u8() == 1)
      case 6: return try .problem(reader.shardID(), reader.restAsText())
      case 7: return try .settings(server: reader.u64(), reader.settings())
      case 8: return .drained(isComplete: try reader.u8() == 1)
      case 9:
        guard let kind = TrialStatement.Kind(rawValue: try reader.u8()) else { throw .invalid }
        return .trial(TrialStatement(kind, try reader.restAsBytes()))
      default: throw .invalid
      }
    }
  }

  package var bytes: [UInt8] {
    var bytes: [UInt8]
    switch self {
    case .listening(let ports):
      bytes = [1]
      bytes.put(ports.mysql, ports.scripts)
    case .toBridge(let packet): bytes = [2] + packet
    case .toHost(let host, let packet):
      bytes = [3]
      bytes.put(host.rawValue)
      bytes += packet
    case .check(let id, let host, let shard, let isLog, let text):
      bytes = [4]
      bytes.put(id, host.rawValue, shard.rawValue)
      bytes.put(flags: isLog)
      bytes += text
    case .activity(let server, let statements, let hasBlocked):
      bytes = [5]
      bytes.put(server)
      bytes.put(statements)
      bytes.put(flags: hasBlocked)
    case .problem(let shard, let text):
      bytes = [6]
      bytes.put(shard.rawValue)
      bytes += text.utf8
    case .settings(let server, let settings):
      bytes = [7]
      bytes.put(server)
      bytes.put(settings)
    case .drained(let isComplete): bytes = [8, isComplete ? 1 : 0]
    case .trial(let statement): bytes = [9, statement.kind.rawValue] + statement.text
    }
    return bytes
  }
}
