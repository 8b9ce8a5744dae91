extension ServiceContract {
  /// Saves that the database has rejected, or that the bridge cannot judge.
  static let keptSaves: ServiceContract = ServiceContract(
    requests: [KeptSavesRequest.self, SettleSavesRequest.self],
    replies: [ReplySchema(KeptSavesReply.self, "bridge saves")],
    errors: [
      .savesRejected, .sqlErrorsUnseen, .savesUnjudged, .homeSQLFailed, .nothingKept, .keptSaveRefused, .framesRefused,
      .accountInOtherGame,
      .valueAdjusted,
    ])
}

/// Answered by `KeptSavesReply`.
package struct KeptSavesRequest: ServiceRequest {
  package static let verb: String = "bridge.saves"
  package static let isForBridge: Bool = true

  package init() {}
}

/// Writes or discards kept saves. Answered by `KeptSavesReply`, with what remains.
package struct SettleSavesRequest: ServiceRequest {
  package enum Action: String, Codable, Sendable { case write, discard }

  package static let verb: String = "bridge.settle"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  package let action: Action
  /// An account or a guild. Absent for all.
  package let owner: UInt32?

  package init(_ action: Action, owner: UInt32?) { (self.action, self.owner) = (action, owner) }

  package var target: String? { "\(action.rawValue) \(owner.map(String.init) ?? "all")" }
}

extension ErrorCode {
  package static let savesRejected: ErrorCode = ErrorCode(
    "M460", "saves rejected", "saves of {owners} are not written: {reason}", help: "mesh-ctl bridge saves",
    severity: .degraded,
    """
    The database has returned an error for these saves, for example because of a trigger, a crashed table, a missing \
    column, a column too small for zeny or an item, a full disk or a missing right. \
    The mesh keeps the saves and tries again every 3 seconds, or every 5 minutes \
    after a lock timeout. Fix the error in the database; no further command is needed. Until then these players can play \
    on, but cannot log in again or change shards. If the database can never accept a save, give it up with \
    `mesh-ctl bridge saves --discard ACCOUNT`.
    """)

  package static let sqlErrorsUnseen: ErrorCode = ErrorCode(
    "M461", "SQL errors not seen",
    "a save that the database rejects would be lost: the {server} does not report errors",
    help: "mesh-ctl rathena start --restart  # at home", severity: .notice,
    """
    The char-server and the login-server report SQL errors through the library `mesh-sql-errors.so`, and this server was \
    started without it. Start both with `mesh-ctl rathena start`, also at boot, or name the library in `LD_PRELOAD` in \
    your own service units. The library has no effect on a server that is linked statically to its database client.
    """)

  package static let savesUnjudged: ErrorCode = ErrorCode(
    "M462", "saves need a decision", "the bridge cannot tell whether the saves of {owners} are their newest",
    help: "mesh-ctl bridge saves", severity: .degraded,
    """
    A host has saves of a stay that the bridge has no record of. This happens if all disks with the bridge's state were \
    full or lost. The mesh keeps the saves, and these players cannot log in \
    unless only a volunteer has reported the stay. `mesh-ctl bridge saves --write all` writes the saves of your own \
    hosts. For a volunteer's saves, name the account if you trust that host. `--discard` gives saves up. Saves of your \
    own hosts are also kept if they are malformed or of another build.
    """)

  package static let homeSQLFailed: ErrorCode = ErrorCode(
    "M463", "SQL error at home", "a statement of the char-server or the login-server has failed: {reason}",
    help: "mesh-ctl rathena check {folder}", severity: .notice,
    """
    The statement was not part of a save, so the mesh does not repeat it. It may belong to a guild, a party, a mail or a \
    login. The server's log has the whole statement. The notice ends after a minute without errors.
    """)

  package static let valueAdjusted: ErrorCode = ErrorCode(
    "M540", "value did not fit", "a save of {owner} is written, except for a value that did not fit: {reason}",
    help: "mesh-ctl explain M540", severity: .notice,
    """
    The number is a character, an account or a guild. The database has stored the nearest value that the column can \
    hold, or has left out a row that it cannot hold. Nobody is locked out. Ordinary play can cause this, such as a \
    hotkey for more than 255 items. If the value matters, widen the column. The log of the char-server or the \
    login-server has the original statement. The notice ends after ten minutes.
    """)

  package static let nothingKept: ErrorCode = ErrorCode(
    "M464", "no such saves", "this host keeps no saves {what}", help: "mesh-ctl bridge saves",
    """
    Run the command on a class 0 host, with an account or guild that `mesh-ctl bridge saves` lists. `--write` is only \
    for saves that need a decision, and `all` leaves out those of volunteers. The bridge repeats rejected saves by itself.
    """)

  package static let keptSaveRefused: ErrorCode = ErrorCode(
    "M465", "kept save refused", "a save of {owner} is not written: {reason}", help: "mesh-ctl bridge saves",
    """
    The bridge has refused this save and still keeps it. It has passed on the others. Remove the cause and repeat the \
    command, or give the save up with `mesh-ctl bridge saves --discard ACCOUNT`.
    """)

  package static let framesRefused: ErrorCode = ErrorCode(
    "M475", "frames refused", "the bridge keeps refusing frame {frame} of {shard} on {host}: {reason}",
    help: "mesh-ctl bridge frames", severity: .notice,
    """
    A map-server on one of your own hosts repeats a frame that has no effect, and no failover explains it. The usual \
    cause is a mod that creates characters without the char-server, or acts on a player of another shard. If the frame \
    does not fit the build, rebuild all of rAthena's servers and deploy. The notice ends with that map-server, or ten \
    minutes after the last refusal.
    """)

  package static let accountInOtherGame: ErrorCode = ErrorCode(
    "M570", "account in another game",
    "account {account} cannot enter, because the game with the server account {game} still has it",
    help: "mesh-ctl explain M570", severity: .notice,
    """
    The two games share a login-server. The other one has the account's session, or has not written its saves yet, so \
    its `##` variables could be spent twice. Run `mesh-ctl status` for that game, and start what is down. A game that \
    stays away loses its accounts after a day. The notice ends ten minutes after the last refusal.
    """)
}
