import RathenaProtocol
import Wire

/// How far a reader has got through the changes that scripts have made to `$` variables.
package struct VariableSweep: Hashable, Sendable {
  /// The reader has had all changes up to this one.
  package fileprivate(set) var version: UInt32
  /// The last version at the start of this pass over the pages.
  fileprivate var target: UInt32 = 0
  fileprivate var page: UInt16 = 0

  package init(after version: UInt32 = 0) { self.version = version }

  /// False while a pass is under way.
  package var isAtRest: Bool { page == 0 }
}

/// The one order of the variables that all shards share.
struct SharedVariables {
  static let countLimit: Int = 1_500_000
  /// As stored. `@bridge` has 60 MiB.
  static let bytesLimit: Int = 48 << 20
  static let topics: ClosedRange<UInt8> = RelayTopic.variable.rawValue...conditionalTopic
  private static let conditionalTopic: UInt8 = RelayTopic.initialVariable.rawValue
  private static let conflictLimit: Int = 256
  /// Of the answer to one request for pages.
  private static let answerSize: Int = 1 << 20
  private static let sweepSize: Int = 1_000

  private(set) var shelf: VariableShelf = VariableShelf()
  private var lastVersion: UInt32 = 0
  /// By key: writes that replaced another shard's write which their script had not seen.
  private(set) var conflicts: [[UInt8]: UInt64] = [:]

  /// The last variable that found no room, until another new one does.
  private(set) var refused: [UInt8]?

  /// Of the limit that is nearest.
  var percentUsed: Int { percentUsed(adding: 0) }

  subscript(key: [UInt8]) -> SharedVariable? { shelf[key] }

  /// The next changes, or none if the sweep has seen all.
  func advance(_ sweep: inout VariableSweep) -> [SharedVariable] {
    if sweep.isAtRest { sweep.target = lastVersion }
    guard sweep.version < sweep.target else { return [] }
    var found: [SharedVariable] = []
    while sweep.page < VariablePage.count, found.count < SharedVariables.sweepSize {
      found += shelf.variables(ofPage: sweep.page, topic: RelayTopic.variable.rawValue, after: sweep.version).filter {
        PermanentVariable.isPermanent($0.key)
      }
      sweep.page += 1
    }
    if sweep.page == VariablePage.count { (sweep.version, sweep.page) = (sweep.target, 0) }
    return found
  }

  /// The messages with the pages from `next` on, up to the size of one answer. Sets `next` to nil after the last page.
  func pages(from next: inout UInt16?) -> [RelayMessage] {
    guard var number = next else { return [] }
    var (bodies, size): ([[UInt8]], Int) = ([[RelayMessage.pagesFollow]], 0)
    while shelf.hasPages, number < VariablePage.count, size < SharedVariables.answerSize {
      let items: [UInt8] = shelf.items(ofPage: number)
      if bodies[bodies.count - 1].count + items.count > RelayMessage.bodyLimit {
        bodies.append([RelayMessage.pagesFollow])
      }
      bodies[bodies.count - 1] += items
      (number, size) = (number + 1, size + items.count)
    }
    next = shelf.hasPages && number < VariablePage.count ? number : nil
    bodies[bodies.count - 1][0] = next == nil ? RelayMessage.pagesEnd : RelayMessage.pagesRemain
    return bodies.map { RelayMessage(.variablePages, body: $0) }
  }

  /// False for a conditional write whose version is outdated. Starting map-servers offer their initial values that way.
  static func isWanted(_ message: RelayMessage, over stored: SharedVariable?) -> Bool {
    message.topic != conditionalTopic || stored.map { $0.version == message.request } ?? !message.body.isEmpty
  }

  /// Returns the new version, or nil when there is no room.
  mutating func write(_ message: RelayMessage, from shard: ShardID, into changes: inout [VariableEntry]) -> UInt32? {
    let (old, new) = (shelf[message.target], SharedVariable(message, version: max(lastVersion &+ 1, 1), writer: shard))
    // Volunteers leave a tenth for class 0, and new variables leave a tenth for those that exist.
    let allowed: Int = new.trustClass > 0 ? 90 : old == nil ? 100 : 110
    let grows: Bool = new.value.count > old?.value.count ?? 0
    guard new.key.count <= SharedVariable.keyLimit, new.key.first != VariableEntry.pageMark,
      !grows || percentUsed(adding: new.size) < allowed
    else {
      refused = new.key
      return nil
    }
    shelf.write(new, into: &changes)
    if grows && old == nil || refused == new.key { refused = nil }
    lastVersion = new.version
    if let old, new.isScriptVariable, old.writer != shard, old.version != message.request, old.value != new.value,
      conflicts.count < SharedVariables.conflictLimit || conflicts[new.key] != nil
    {
      conflicts[new.key, default: 0] += 1
    }
    return new.version
  }

  mutating func skipVersions(through version: UInt32) { lastVersion = max(lastVersion, version) }

  mutating func restore(_ entry: VariableEntry) {
    shelf.restore(entry)
    if case .single(let variable) = entry { lastVersion = max(lastVersion, variable.version) }
    if case .page(let page) = entry { lastVersion = max(lastVersion, page.newest) }
  }

  private func percentUsed(adding size: Int) -> Int {
    max(
      100 * shelf.count / SharedVariables.countLimit, 100 * (shelf.bytes + size) / SharedVariables.bytesLimit,
      100 * shelf.singleCount / VariableShelf.singleLimit,
      100 * (shelf.singleBytes + size) / VariableShelf.singleBytesLimit)
  }
}
