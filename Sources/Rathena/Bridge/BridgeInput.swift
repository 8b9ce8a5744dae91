package import RathenaFirewall
package import RathenaProtocol
package import Wire

package enum BridgeInput {
  /// Opens the link to the char-server.
  case begin
  /// This host has gained or lost the right to serve.
  case serve(Bool)
  /// This node has stood still for so many nanoseconds.
  case stall(UInt64)
  case dialect(LinkDialect)
  case world([ServedShard], WorldRules)
  /// The register or the steward may name a new owner.
  case ownerChanged(ShardID)
  /// An encoded `CharLinkMessage.FromHost`.
  case message(UnsafeRawBufferPointer, from: HostID)
  case linkUp(HostID)
  /// The certificate of a host may have changed.
  case hostChanged(HostID)
  case linkDown(HostID)
  /// Comes once a second.
  case site(DoorSite)
  /// This node is about to stop.
  case ending
  /// Another bridge is to take over within so many nanoseconds. It would not know the players who are between doors.
  case homeMoves(within: UInt64)
  /// The operator returns to plain rAthena. See `GameClosure`.
  case close
  /// The phase is nil unless the operator has stopped the game. `start` differs after each such stop. See `GameStart`.
  case maintenance(StopPhase?, start: UInt64)
  case announce([UInt8])
  /// The shell has probed one of `addressesToProbe`.
  case probed(LinkAddress, isOpen: Bool)
  /// Kills the map-server that `drillTarget` has named.
  case drill(Reign)
  case firewall(FirewallInput)
  case block(BlockOrder)
  case keptSaves(KeptSaveOrder)
  /// A client at the char door waits for `Multiplexer.mayEdit`.
  case editWanted(account: UInt32)
  /// Nil if nothing is known of the table.
  case tableMark(TableMark?)
  /// Asks for a check although no answer waits for one, in order to notice the start or the end of an outage.
  case checkDatabase
  /// Answers `BridgeEvent.databaseCheck`.
  case database(DatabaseState)
  /// See `MultiplexerInput.storedMail`.
  case storedMail([MailStamp]?)
  case probeServers
  /// See `GameCut`. The number must be new.
  case beginCut(UInt64)
  case endCut(UInt64)
  case deadline(Timer)
}

package enum BridgeEvent: Sendable {
  case multiplexer(MultiplexerEvent)
  case active(Bool)
  case refusedSave(RefusedSave)
  /// Withdraws the refused saves that have this `request`.
  case requestSucceeded(String)
  /// A host has sent a message that its certificate does not allow.
  case missingRole(HostID, Roles)
  /// For the shell, from a host with the host role.
  case request(topic: Topic, from: HostID, [UInt8])
  case doorPort(HostID, isOpen: Bool)
  /// The count of players who were sent to a door that is not known to work for them has reached a power of two.
  case unprovenDoor(LinkAddress, count: UInt64)
  /// All players are back, or the time is up.
  case drilled(Drill)
  case firewall(FirewallEffect)
  /// The shell is to check the char-server's database now. No second one comes before the answer.
  case databaseCheck
  case cut(UInt64, CutEvent)
}

/// A refused save, for the operator's journal.
package struct RefusedSave: Sendable {
  package var reign: Reign
  package var refusal: FrameRefusal
  /// As far as the frame names them.
  package var account: UInt32?
  package var character: UInt32?
  /// Set for a mail or an attachment that can still succeed.
  package var request: String?
  package var frame: [UInt8]
}
