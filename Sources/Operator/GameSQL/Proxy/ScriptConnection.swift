import Wire

/// Serves the extension, which sends the queries of many scripts at once and says when each turn ends.
///
/// A frame is {length 4, kind 1, body}, little-endian.
///
///     From the extension
///     1 hello    the token
///     2 query    id 4, turn 4, flags 1, the `RunMark` if any, length 1 and the NPC's name, the statement
///                flags: 1 log database, 2 the game loop blocks, 4 last of the turn, 8 marked
///     3 release  turn 4
///
///     To the extension
///     1 rows     id 4, columns 4, rows 4, each cell as a length 4 (all ones for NULL) and its bytes
///     2 error    id 4, code 2, the database's message
///     3 failed   id 4, flags 1, a message; the turn is over
///                flags: 1 the statement may have run, 2 the failure can pass
///     4 slow     id 4; suspend the script now
final class ScriptConnection: SQLSocketHandler {
  private static let frameLimit: Int = (1 << 20) + 512
  private static let turnLimit: Int = 8_192

  private let socket: any SQLSocket
  private let accounts: ProxyAccounts
  private var frames: SizedFrames = SizedFrames(limit: frameLimit)
  private var account: ProxyAccounts.Account?
  /// By whether they lead to the log database.
  private var channels: [Bool: ProxiedServer.Channel] = [:]
  /// The host's number for each of the extension's.
  private var turns: [UInt32: UInt64] = [:]
  private var hasEnded: Bool = false

  init(_ socket: any SQLSocket, _ accounts: ProxyAccounts) { (self.socket, self.accounts) = (socket, accounts) }

  func received(_ bytes: UnsafeRawBufferPointer) {
    guard !hasEnded else { return }
    do throws(WireError) {
      for frame in try frames.append(bytes) { try frame.decoded(obey) }
    } catch {
      closed()
      socket.hangUp()
    }
  }

  func closed() {
    hasEnded = true
    guard let server = account.take()?.server else { return }
    for channel in channels.values { server.close(channel) }
    // From the newest, so that no release lets another of these turns begin.
    for turn in turns.values.sorted(by: >) { server.release(turn: turn) }
  }

  private func obey(_ reader: inout Reader) throws(WireError) {
    switch (try reader.u8(), account) {
    case (1, nil):
      account = accounts.account(token: try reader.restAsBytes())
      if account == nil { throw .invalid }
    case (2, let account?):
      if account.turn.isLingering { account.turn.end() }
      try query(&reader, account.server)
    case (3, let account?):
      if let turn = turns.removeValue(forKey: try reader.u32()) { account.server.release(turn: turn) }
    default: throw .invalid
    }
  }

  private func query(_ reader: inout Reader, _ server: ProxiedServer) throws(WireError) {
    let (id, number, flags) = try (reader.u32(), reader.u32(), reader.flags())
    let (isLog, blocks, isLast) = (flags[0], flags[1], flags[2])
    let mark = flags[3] ? try RunMark(&reader) : nil
    let npc = String(decoding: try reader.take(Int(try reader.u8())), as: UTF8.self)
    let statement = SQLStatement(try reader.restAsBytes())
    guard turns[number] != nil || turns.count < ScriptConnection.turnLimit + (blocks ? 64 : 0) else {
      return send(.crowded, for: id)
    }
    let channel = channels[isLog] ?? server.open(.script, isLog: isLog, settings: server.stockSettings)
    channels[isLog] = channel
    // An earlier script of this map-server has to finish first, which needs the game loop.
    var hasWarned = turns[number] == nil && !turns.isEmpty && !blocks
    if hasWarned { send(nil, for: id) }
    let turn = turns[number] ?? server.newTurn()
    turns[number] = turn
    let query = ProxiedServer.Query(
      statement: statement, turn: turn, blocks: blocks, isLast: isLast, npc: npc,
      mark: mark)
    server.run(query, on: channel) { [self] outcome in
      if outcome != nil, isLast { turns[number] = nil }
      if outcome != nil || !hasWarned && !blocks { send(outcome, for: id) }
      hasWarned = true
    }
  }

  private func send(_ outcome: SQLOutcome?, for id: UInt32) {
    guard !hasEnded else { return }
    var frame: [UInt8] = [0]
    frame.put(id)
    switch outcome {
    case .done(let result):
      frame[0] = 1
      frame.put(UInt32(result.columns.count), UInt32(result.rowCount))
      frame += result.cells
    case .error(let code, let message):
      frame[0] = 2
      frame.put(code)
      frame += message
    case .unreachable(let reason), .lost(let reason), .refused(let reason):
      frame[0] = 3
      frame.put(flags: outcome == .lost(reason), outcome != .refused(reason))
      frame += reason.utf8
    case nil: frame[0] = 4
    }
    socket.send(SizedFrames.framed(frame))
  }
}
