extension ServiceContract {
  /// Crashes and consoles of map-servers.
  static let crashes: ServiceContract = ServiceContract(
    requests: [CrashesRequest.self, LiftRequest.self, ConsoleRequest.self],
    replies: [ReplySchema(CrashesReply.self, "crashes"), ReplySchema(ConsoleReply.self, "console")],
    errors: [.crashContained, .crashesRepeat, .crashUnknown, .measuresNotWritten])
}

/// Answered by `CrashesReply`.
package struct CrashesRequest: ServiceRequest {
  package static let verb: String = "crashes"
  package static let limits: ClosedRange<Int> = 1...100

  package let id: Int?
  package let limit: Int

  package init(id: Int? = nil, limit: Int = 20) { (self.id, self.limit) = (id, limit) }

  package func validate() throws(Fault) {
    guard Self.limits.contains(limit) else { throw Fault(.badRequest, ["reason": "`limit` is not from 1 to 100"]) }
  }
}

/// Ends a measure. Answered by `CrashesReply`.
package struct LiftRequest: ServiceRequest {
  package static let verb: String = "crashes.lift"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  package let id: Int

  package init(id: Int) { self.id = id }

  package var target: String? { "measure \(id)" }
}

/// Answered by `ConsoleReply`.
package struct ConsoleRequest: ServiceRequest {
  package static let verb: String = "console"
  package static let limits: ClosedRange<Int> = 1...2_000

  /// A shard, or one of its maps.
  package var shard: String?
  package var errors: Bool
  /// Asks for the lines after this sequence instead of the newest.
  package var after: UInt64?
  package var limit: Int

  package init(shard: String? = nil, errors: Bool = false, after: UInt64? = nil, limit: Int = 200) {
    (self.shard, self.errors, self.after, self.limit) = (shard, errors, after, limit)
  }

  package func validate() throws(Fault) {
    try validate(name: shard)
    guard Self.limits.contains(limit) else { throw Fault(.badRequest, ["reason": "`limit` is not from 1 to 2000"]) }
  }
}

extension ErrorCode {
  package static let crashContained: ErrorCode = ErrorCode(
    "M410", "a character or script is barred after two crashes", "after two crashes, {measure}",
    help: "mesh-ctl crashes lift {id}  # after you have fixed the cause", severity: .degraded,
    """
    A shard's map-server has crashed or hung twice within an hour while it handled this character or script. \
    Everybody else plays on. At home, `mesh-ctl crashes ID` shows the script and the backtrace. Fix the script, the \
    program or the character's data, and then lift the measure. Deploy a fixed script only after that, because \
    only `OnInit` restarts its timers. An item's or a pet's script counts against its character, and corrupt memory \
    can blame an innocent player. A measure that a volunteer's report has caused ends after an hour.
    """)

  package static let crashesRepeat: ErrorCode = ErrorCode(
    "M411", "a map-server keeps crashing", "the map-server of {shard} has crashed {count} times in ten minutes",
    help: "mesh-ctl crashes {id}", severity: .notice,
    """
    The command shows the latest crash. The mesh can keep out a character or suspend a script only if the extension \
    has named the same one twice. If the crashes began with a deploy, use `mesh-ctl deploy --rollback`.
    """)

  package static let crashUnknown: ErrorCode = ErrorCode(
    "M412", "unknown crash or measure", "this host has no {what} with the number {id}", help: "mesh-ctl crashes",
    exit: .badInput,
    """
    The serving bridge, normally home, keeps the measures and the latest 100 crashes of all hosts. Another host \
    keeps only its own crashes, with numbers of its own.
    """)

  package static let measuresNotWritten: ErrorCode = ErrorCode(
    "M413", "crash records not written", "{file} cannot be written: {reason}", help: "mesh-ctl doctor",
    severity: .degraded,
    """
    A map-server reads from its file `measures` whom to keep out and what to suspend, so it acts on an outdated \
    list. The file `crashes.json` keeps crashes and measures across a restart of the node. Free some disk space. \
    The node tries again every second.
    """)
}
