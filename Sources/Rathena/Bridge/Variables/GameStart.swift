import RathenaProtocol
package import Wire

/// The operator's `mapreg` table has all changes of `$` variables up to a version.
package struct TableMark: Hashable, Codable, Sendable {
  /// Names the numbering of the versions, which begins anew with a `FreshStart`.
  package let lineage: UInt64
  package let version: UInt32

  package init(lineage: UInt64, version: UInt32) { (self.lineage, self.version) = (lineage, version) }
}

/// Decides whether the whole game starts, or only goes on with another bridge (`docs/design/extension.md`).
package struct GameStart: Equatable, Sendable {
  /// For the extension: field 1 is the secret of this start, and field 2 the version of the `TableMark` plus one.
  static let key: [UInt8] = Array("start".utf8)
  /// Field 1 is the lineage, and each field 2 a node that has taken part in this start.
  static let nodesKey: [UInt8] = Array("start\tnodes".utf8)

  /// The id and the generation of each running node of class 0. The operator cannot stop a volunteer's.
  private let nodes: [[UInt8]]
  private let secret: [UInt8]
  private let mark: TableMark?

  /// - Parameter secret: at least 16 random bytes.
  package init(generations: [HostID: UInt64], secret: [UInt8], mark: TableMark?) {
    nodes = generations.sorted { $0.key < $1.key }.map { host, generation in
      written(16) {
        $0.hostID(host)
        $0.u64(generation)
      }
    }
    (self.secret, self.mark) = (secret, mark)
  }

  /// - Parameter number: another one counts like a restart of all nodes.
  init(_ mesh: any MeshView, secret: [UInt8], mark: TableMark?, number: UInt64) {
    var generations: [HostID: UInt64] = [:]
    for host in mesh.hosts(withRole: []) + [mesh.host(mesh.ownHost)] where host.trustClass == 0 {
      generations[host.id] = mesh.generation(of: host.id).map { $0 ^ number }
    }
    var secret: [UInt8] = secret
    for index in 0..<8 { secret[index] ^= UInt8(truncatingIfNeeded: number >> (8 * index)) }
    self.init(generations: generations, secret: secret, mark: mark)
  }

  /// Nil until a map-server has been admitted.
  static func lineage(of variables: SharedVariables) -> UInt64? { storedNodes(in: variables)?.numbers[1] }

  /// Brings the two shared values up to date. Returns the change that serving map-servers must hear of, if any.
  func settle(_ variables: inout SharedVariables, into changes: inout [VariableEntry]) -> RelayMessage? {
    let stored: RecordFields? = GameStart.storedNodes(in: variables)
    let lineage: UInt64 = stored?.numbers[1] ?? secret.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
    let written: UInt32? = mark?.lineage == lineage ? mark?.version : nil
    // The table may have changes that the replicas have lost. New ones must not get their versions.
    variables.skipVersions(through: written ?? 0)
    let earlier: [[UInt8]] = stored?.lists[2] ?? []
    var news: RelayMessage?
    if !earlier.contains(where: nodes.contains) {
      let start = RecordFields(numbers: [2: written.map { UInt64($0) + 1 } ?? 0], lists: [1: [secret]])
      news = write(start, to: GameStart.key, &variables, &changes)
    }
    // A node that is out of reach may still be running.
    let absent: [[UInt8]] =
      news != nil ? [] : earlier.filter { old in !nodes.contains { $0.prefix(8) == old.prefix(8) } }
    if Set(earlier) != Set(nodes + absent) {
      let present = RecordFields(numbers: [1: lineage], lists: [2: nodes + absent])
      _ = write(present, to: GameStart.nodesKey, &variables, &changes)
    }
    return news
  }

  private static func storedNodes(in variables: SharedVariables) -> RecordFields? {
    variables[nodesKey].flatMap { try? RecordFields(bytes: $0.value).message(1) }
  }

  private func write(
    _ fields: RecordFields, to key: [UInt8], _ variables: inout SharedVariables, _ changes: inout [VariableEntry]
  ) -> RelayMessage? {
    let body: [UInt8] = RecordFields(lists: [1: [fields.encoded]]).encoded
    let message = RelayMessage(topic: RelayTopic.variable.rawValue, .variable, target: key, body: body)
    return variables.write(message, from: .bridge, into: &changes).flatMap { _ in variables[key]?.message }
  }
}
