extension Array {
  /// By rising key; of two with one key the first counts. Only keys are moved about: hosts and shards are large.
  ///
  /// - Parameter limit: the most that are returned; a bound on what a caller can make us do.
  func distinct(limit: Int, by key: (Element) -> UInt64) -> [Element] {
    var keys = indices.map { (key: key(self[$0]), place: $0) }
    if count <= limit, zip(keys, keys.dropFirst()).allSatisfy({ $0.key < $1.key }) { return self }
    keys.sort { $0.key < $1.key }
    var result: [Element] = []
    result.reserveCapacity(count)
    var last: UInt64?
    for (key, place) in keys where key != last && result.count < limit {
      result.append(self[place])
      last = key
    }
    return result
  }
}
