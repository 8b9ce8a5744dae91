extension ServiceContract {
  /// The node itself, and its view of the mesh.
  static let node: ServiceContract = ServiceContract(
    requests: [
      StatusRequest.self, MembersRequest.self, EventsRequest.self, DoctorRequest.self, LeaveRequest.self,
      ReloadSettingsRequest.self,
    ])
}

/// Answered by `StatusReply`.
package struct StatusRequest: ServiceRequest {
  package static let verb: String = "status"

  package init() {}
}

/// Answered by `MembersReply`, with all members.
package struct MembersRequest: ServiceRequest {
  package static let verb: String = "members"

  package init() {}
}

/// Answered by `EventsReply`, and with `follow` by another one for each later event until either side closes.
package struct EventsRequest: ServiceRequest {
  package static let verb: String = "events"
  /// As many as a node keeps.
  package static let limitMaximum: Int = 4_096
  package static let limitDefault: Int = 200

  /// Only events at or after this moment.
  package var since: Timestamp?
  /// At most so many past events, the latest ones.
  @RequestField<EventsLimitRule> package var limit: Int
  @RequestField<FlagRule> package var follow: Bool

  package init(since: Timestamp? = nil, limit: Int = EventsRequest.limitDefault, follow: Bool = false) {
    self.since = since
    self.limit = limit
    self.follow = follow
  }
}

/// Runs the checks that need the node's sockets and peers. Answered by `DoctorReply`.
package struct DoctorRequest: ServiceRequest {
  package static let verb: String = "doctor"

  /// Empty for all.
  @RequestField<ListRule> package var checks: [String]

  package init(checks: [String]) { self.checks = checks }
}

/// Answered by a `LeaveReply` with the state `leaving`, and one with `left`. Then the node ends.
package struct LeaveRequest: ServiceRequest {
  package static let verb: String = "leave"
  package static let changesSomething: Bool = true

  package init() {}
}

/// Reads the configuration again. Answered by `ReloadReply`.
package struct ReloadSettingsRequest: ServiceRequest {
  package static let verb: String = "reload"
  package static let changesSomething: Bool = true

  package init() {}
}

package enum EventsLimitRule: FieldRule {
  package static func value(of json: Int?, named name: String) throws(Fault) -> Int {
    min(max(json ?? EventsRequest.limitDefault, 1), EventsRequest.limitMaximum)
  }
}
