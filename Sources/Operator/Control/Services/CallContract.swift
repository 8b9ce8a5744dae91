extension ServiceContract {
  /// Calls between shards.
  static let calls: ServiceContract = ServiceContract(
    requests: [CallsRequest.self],
    replies: [ReplySchema(CallsReply.self, "bridge calls")],
    errors: [.callsMissed, .permitsMissing, .callRefused])
}

/// Answered by `CallsReply`.
package struct CallsRequest: ServiceRequest {
  package static let verb: String = "bridge.calls"
  package static let isForBridge: Bool = true

  package init() {}
}

extension ErrorCode {
  package static let permitsMissing: ErrorCode = ErrorCode(
    "M420", "volunteers are not limited to the scripts", "the world does not list what volunteers' scripts may do",
    help: "mesh-ctl deploy  # at home", severity: .notice,
    """
    The active world has no permits, for example because it was built without scripts. A volunteer can therefore set \
    any shared variable and start any NPC event on your own maps. `mesh-ctl deploy` signs a world that lists what the \
    scripts of each shard can do, and the bridge then refuses everything else.
    """)

  package static let callRefused: ErrorCode = ErrorCode(
    "M583", "call refused", "the bridge refused {call} on {host}: {cause}. Cure: {cure}",
    help: "mesh-ctl bridge calls", severity: .notice,
    """
    A volunteer's map-server made a call that its shard has no permit for. A deploy keeps a shard on class 0 if it can \
    see that a script needs that. It cannot see a computed name, a fork's command or a script from `@loadnpc`. Write the \
    name out, or add the label `Mesh_Class0:` to the script, and deploy. If none of your scripts makes the call, the \
    host lies. `status` shows the three latest refusals for an hour.
    """)

  package static let callsMissed: ErrorCode = ErrorCode(
    "M152", "calls between shards have missed", "{calls} could not reach another shard",
    help: "mesh-ctl bridge calls", severity: .notice,
    """
    A script or `@` command named a map, NPC or player of another shard and had no effect there. Either the command \
    needs one shard, or the other shard was away, or the bridge refused the call. `mesh-ctl bridge calls` lists each \
    command with its NPC and the line of a shard file that keeps the maps together. The count starts again when \
    another bridge serves.
    """)
}
