extension ErrorCode.Text {
  static let callsMissed: ErrorCode.Text = ErrorCode.Text(
    "calls between shards have missed", "{calls} could not reach another shard",
    help: "mesh-ctl bridge calls", severity: .notice,
    """
    A script or `@` command named a map, NPC or player of another shard and had no effect there. Either the command \
    needs one shard, or the other shard was away, or the bridge refused the call. `mesh-ctl bridge calls` lists each \
    command with its NPC and the line of a shard file that keeps the maps together. The count starts again when \
    another bridge serves.
    """)
}
