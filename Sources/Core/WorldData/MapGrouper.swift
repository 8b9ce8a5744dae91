/// Knows which maps belong together in the game. Without one, `WorldBuilder` groups maps by their names.
package protocol MapGrouper {
  /// Divides maps into at most `count` groups, none empty. A group's shard is named after its first map.
  func groups(of maps: [MapName], count: Int) -> [[MapName]]

  /// Divides new maps into groups, none empty, each with the shard that it is linked to, if there is one.
  func newcomers(_ maps: [MapName], joining shards: [ShardName: [MapName]]) -> [(maps: [MapName], shard: ShardName?)]
}
