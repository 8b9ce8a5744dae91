import Control
import EventLoop
import KeyStore
import MeshLab
import SecureChannel
import Testing
import Wire

extension ShellTests {
  /// A real node that is a bridge, without a char-server and without a world.
  @Suite("Control requests reach their services")
  struct ControlDeskTests {
    private final class Bridge {
      let scratch = ScratchFolder()
      let process: LabProcess
      var data: String { scratch.path + "/n1/data" }

      init() throws {
        let port = try StartupTests.freePort()
        process = try BridgeAnswersTests.bridge(in: scratch, port: port, "bridge.char_server=127.0.0.1:\(port + 5)")
        let hasStarted = LabClock.wait(upTo: 20) { refusal(of: FirewallStatusRequest(), FirewallReply.self) == nil }
        try #require(hasStarted, "\(process.logTail(lines: 20))")
      }

      deinit { process.kill() }

      /// Nil if the node answers with a reply of this type.
      func refusal<Answer: Reply>(of request: any ServiceRequest, _ type: Answer.Type) -> String? {
        do throws(Fault) {
          _ = try ControlClient(socket: data + "/control.sock", timeout: .seconds(20)).ask(request, for: type)
          return nil
        } catch {
          return error.code
        }
      }
    }

    private static let answered: [(any ServiceRequest, any Reply.Type)] = [
      (StatusRequest(), StatusReply.self), (MembersRequest(), MembersReply.self), (EventsRequest(), EventsReply.self),
      (DoctorRequest(checks: ["hardware"]), DoctorReply.self), (ReloadSettingsRequest(), ReloadReply.self),
      (CertificatesRequest(hosts: []), CertificatesReply.self), (WorldRequest(), WorldReply.self),
      (VotersRequest(), VotersReply.self), (BridgeStatusRequest(), BridgeReply.self),
      (BridgeFramesRequest(), BridgeFramesReply.self), (BridgeQueueRequest(), BridgeQueueReply.self),
      (PlayersRequest(), PlayersReply.self), (FirewallStatusRequest(), FirewallReply.self),
      (IncidentsRequest(), IncidentsReply.self),
      (TouchedRequest(host: "home", since: Timestamp(seconds: 0)), TouchedReply.self),
      (CloseGameRequest(), BridgeReply.self), (LeaveRequest(), LeaveReply.self),
    ]

    private static let refused: [(any ServiceRequest, ErrorCode)] = [
      (RevokeRequest(revocation: [1], reason: "stolen"), .badRequest),
      (RenewRequest(certificates: [[1]]), .badRequest),
      (RingRequest(), .noWorld), (MapsRequest(), .noWorld), (PlacementRequest(map: "prontera"), .noWorld),
      (MapStateRequest(map: "prontera"), .noWorld), (DrainPlanRequest(host: nil), .noWorld),
      (DrainRequest(host: nil), .noWorld), (UndrainRequest(host: nil), .noWorld),
      (PinRequest(map: "prontera", host: "home"), .noWorld), (UnpinRequest(map: "prontera"), .noWorld),
      (StateGetRequest(shard: "prt", key: [1]), .noWorld),
      (StatePutRequest(shard: "prt", key: [1], value: [2]), .noWorld),
      (StateDeleteRequest(shard: "prt", key: [1]), .noWorld),
      (StateListRequest(shard: "prt", prefix: [], after: nil, limit: 1), .noWorld),
      (StateWatchRequest(shard: "prt", prefix: []), .noWorld), (StateHistoryRequest(shard: "prt"), .noWorld),
      (StateRestoreRequest(shard: "prt", snapshot: 7), .noWorld),
      (StateRestoreRequest(shard: "prt", snapshot: 7, plan: "7-1", reason: "doubled"), .noWorld),
      (WorldDocumentRequest(version: 9), .worldUnknown), (WorldActivateRequest(version: 9), .worldUnknown),
      (WorldPublishRequest(file: "/nonexistent/a.world"), .cannotRead),
      (AdoptVotersRequest(signed: [1], reason: ""), .votersRefused), (TakeoverRequest(map: "prontera"), .noWorld),
      (UncleanTakeoverRequest(map: "prontera", signed: [1], reason: "fire"), .noWorld),
      (PlayerRequest(name: "Ayla"), .playerUnknown), (IncidentRequest(id: 4), .incidentUnknown),
      (CharacterHistoryRequest(character: "Ayla"), .characterUnknown),
      (CharacterDiffRequest(character: "Ayla", version: 1, to: nil), .characterUnknown),
      (FirewallDropRequest(id: 4), .incidentUnknown),
      (FirewallDropRequest(id: 4, plan: "ab", reason: "minted"), .incidentUnknown),
      (FirewallReleaseRequest(.host("home"), plan: "ab"), .firewallRefused),
      (CharacterRestoreRequest(character: "Ayla", version: 3, disconnect: false, plan: "ab"), .characterUnknown),
    ]

    @Test("each gets its own kind of answer, and the audit log has exactly the changes")
    func answersAndAudit() async throws {
      try await onOwnThread {
        let bridge = try Bridge()
        for (request, code) in Self.refused {
          #expect(bridge.refusal(of: request, StatusReply.self) == code.rawValue, "\(request)")
        }
        for (request, reply) in Self.answered {
          let refusal = bridge.refusal(of: request, reply)
          #expect(refusal == nil, "\(request)")
        }
        var entries: [AuditEntry] = []
        _ = LabClock.wait(upTo: 20) {
          entries = (try? AuditTrail(folder: bridge.data).entries(limit: 100).entries) ?? []
          return entries.last?.verb == LeaveRequest.verb
        }
        let lines = entries.map { entry in
          let parts: [String?] = [entry.verb, entry.result.rawValue, entry.target, entry.reason]
          return parts.compactMap { $0 }.joined(separator: ", ")
        }
        #expect(
          lines == [
            "revoke, failed, stolen", "renew, failed", "drain, failed", "undrain, failed", "pin, failed",
            "unpin, failed", "state.restore, failed, prt to snapshot 7, doubled", "world-activate, done",
            "world-publish, done", "voters-adopt, failed", "takeover-unclean, failed, prontera, fire",
            "firewall.drop, begun, incident 4, minted", "firewall.drop, failed, incident 4, minted",
            "firewall.release, begun, home", "firewall.release, failed, home", "char.restore, begun, Ayla version 3",
            "char.restore, failed, Ayla version 3", "reload, done", "bridge.close, done", "leave, begun",
          ])
      }
    }
  }
}
