package import Wire

/// One statement for the operator's database.
package struct HomeRequest: Equatable {
  package var id: UInt64 = 0
  /// The map-server's process number on its host.
  package var server: UInt64 = 0
  package var shard: ShardID = ShardID(rawValue: 0)
  /// Which of the map-server's connections. Each has sessions of its own.
  package var connection: UInt64 = 0
  package var turn: UInt64 = 0
  package var isLog: Bool = false
  /// The game loop waits for the answer.
  package var blocks: Bool = false
  /// The turn ends with this statement.
  package var isLast: Bool = false
  /// An earlier statement of this turn has been answered.
  package var continues: Bool = false
  /// The statement waits for a database that is down, instead of failing at once.
  package var outlastsOutage: Bool = false
  /// The round trip is too long for other game loops to wait for this turn.
  package var isDistant: Bool = false
  package var mark: RunMark?
  package var settings: SessionSettings = SessionSettings()
  package var statement: SQLStatement

  package init(_ statement: SQLStatement) { self.statement = statement }
}

/// From a host's proxy to home.
package enum ToHome: Equatable {
  case run(HomeRequest)
  /// Also cancels the turn's statement if it has not started.
  case release(turn: UInt64)
  case close(connection: UInt64)

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decoded { reader throws(WireError) in
      switch try reader.u8() {
      case 1: return .run(try ToHome.request(&reader))
      case 2: return .release(turn: try reader.u64())
      case 3: return .close(connection: try reader.u64())
      default: throw .invalid
      }
    }
  }

  private static func request(_ reader: inout Reader) throws(WireError) -> HomeRequest {
    var request = HomeRequest(SQLStatement(pieces: []))
    (request.id, request.server, request.shard) = try (reader.u64(), reader.u64(), reader.shardID())
    (request.connection, request.turn) = try (reader.u64(), reader.u64())
    let flags = try reader.flags()
    (request.isLog, request.blocks, request.isLast) = (flags[0], flags[1], flags[2])
    (request.continues, request.outlastsOutage, request.isDistant) = (flags[3], flags[4], flags[5])
    if flags[6] { request.mark = try RunMark(&reader) }
    (request.settings, request.statement) = try (reader.settings(), reader.statement())
    return request
  }

  package var bytes: [UInt8] {
    var bytes: [UInt8]
    switch self {
    case .run(let request):
      bytes = [1]
      bytes.put(request.id, request.server, request.shard.rawValue, request.connection, request.turn)
      bytes.put(
        flags: request.isLog, request.blocks, request.isLast, request.continues, request.outlastsOutage,
        request.isDistant, request.mark != nil)
      bytes += request.mark?.bytes ?? []
      bytes.put(request.settings)
      bytes.put(request.statement)
    case .release(let turn):
      bytes = [2]
      bytes.put(turn)
    case .close(let connection):
      bytes = [3]
      bytes.put(connection)
    }
    return bytes
  }
}

package struct FromHome: Equatable {
  package let id: UInt64
  /// `nil`: the statement has to wait for a while. Its outcome follows.
  package let outcome: SQLOutcome?

  package init(id: UInt64, _ outcome: SQLOutcome?) { (self.id, self.outcome) = (id, outcome) }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decoded { reader throws(WireError) in
      let (id, kind) = try (reader.u64(), reader.u8())
      switch kind {
      case 0: return FromHome(id: id, nil)
      case 1: return FromHome(id: id, .done(try SQLResult(&reader)))
      case 2: return FromHome(id: id, try .error(code: reader.u16(), message: reader.restAsBytes()))
      case 3: return FromHome(id: id, .unreachable(try reader.restAsText()))
      case 4: return FromHome(id: id, .refused(try reader.restAsText()))
      case 5: return FromHome(id: id, .lost(try reader.restAsText()))
      default: throw .invalid
      }
    }
  }

  package var bytes: [UInt8] {
    var bytes: [UInt8] = []
    bytes.put(id)
    switch outcome {
    case nil: bytes.append(0)
    case .done(let result):
      bytes.append(1)
      result.write(to: &bytes)
    case .error(let code, let message):
      bytes.append(2)
      bytes.put(code)
      bytes += message
    case .unreachable(let reason): bytes += [3] + reason.utf8
    case .refused(let reason): bytes += [4] + reason.utf8
    case .lost(let reason): bytes += [5] + reason.utf8
    }
    return bytes
  }
}
