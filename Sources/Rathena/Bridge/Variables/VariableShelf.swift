import RathenaProtocol
import Wire

/// Keeps the shared variables in a form that fits into `@bridge`, which has room for 100,000 keys.
///
/// A write becomes an entry of its own. Once there are too many such *single* entries, they
/// move into pages, one page after the other. A single entry hides the page's item with the same key.
struct VariableShelf {
  private struct Slot {
    var page: VariablePage
    var singles: [[UInt8]: SharedVariable] = [:]
  }

  private static let (usualSingles, usualSingleBytes): (Int, Int) = (30_000, 2 << 20)
  /// Reached only by values that fit into no page. Each admitted map-server gets all single entries at once.
  static let (singleLimit, singleBytesLimit): (Int, Int) = (50_000, 8 << 20)
  private static let slotsPerWrite: Int = 16

  private var slots: [UInt16: Slot] = [:]
  private var nextToPack: UInt16 = 0
  private var pageBytes: Int = 0
  private(set) var count: Int = 0
  private(set) var singleCount: Int = 0
  private(set) var singleBytes: Int = 0

  /// As stored.
  var bytes: Int { pageBytes + singleBytes }
  var hasPages: Bool { pageBytes > 0 }

  subscript(key: [UInt8]) -> SharedVariable? {
    guard let slot = slots[VariablePage.number(for: key)], let found = slot.singles[key] ?? slot.page[key] else {
      return nil
    }
    return found.value.isEmpty ? nil : found
  }

  /// In the order of their writes, and with those that hide an erased item.
  var singles: [SharedVariable] { slots.values.flatMap(\.singles.values).sorted(by: VariableShelf.precedes) }

  /// The pages come first, as `restore` needs it.
  var entries: [VariableEntry] {
    slots.values.map(\.page).filter { $0.count > 0 }.sorted { $0.number < $1.number }.map(VariableEntry.page)
      + singles.map(VariableEntry.single)
  }

  /// The items of a page that no single entry hides.
  func items(ofPage number: UInt16) -> [UInt8] {
    slots[number].map { $0.page.items(except: Array($0.singles.keys)) } ?? []
  }

  /// The variables of a page's keys that were written with the topic after a version.
  func variables(ofPage number: UInt16, topic: UInt8, after version: UInt32) -> [SharedVariable] {
    guard let slot = slots[number] else { return [] }
    return slot.page.variables(topic: topic, after: version).filter { slot.singles[$0.key] == nil }
      + slot.singles.values.filter { $0.topic == topic && $0.version > version }.sorted(by: VariableShelf.precedes)
  }

  /// Adds the changes of `@bridge` to `changes`. Any prefix of them leaves a complete state.
  mutating func write(_ variable: SharedVariable, into changes: inout [VariableEntry]) {
    changes.append(place(variable) ? .single(variable) : .removed(variable.key))
    for _ in 0..<VariableShelf.slotsPerWrite
    where singleCount > VariableShelf.usualSingles || singleBytes > VariableShelf.usualSingleBytes {
      nextToPack = (nextToPack + 1) % VariablePage.count
      pack(nextToPack, into: &changes)
    }
  }

  mutating func restore(_ entry: VariableEntry) {
    switch entry {
    case .single(let variable): place(variable)
    case .removed: preconditionFailure("a removal is not stored")
    case .page(let page):
      guard slots[page.number] == nil else { return }
      slots[page.number] = Slot(page: page)
      (count, pageBytes) = (count + page.count, pageBytes + page.stored.count)
    }
  }

  /// Returns whether the variable needs an entry.
  @discardableResult private mutating func place(_ variable: SharedVariable) -> Bool {
    let number: UInt16 = VariablePage.number(for: variable.key)
    var slot: Slot = slots.removeValue(forKey: number) ?? Slot(page: VariablePage(number: number))
    defer { slots[number] = slot }
    let old: SharedVariable? = slot.singles.removeValue(forKey: variable.key)
    if let old { (singleCount, singleBytes) = (singleCount - 1, singleBytes - old.size) }
    let existed: Bool = old.map { !$0.value.isEmpty } ?? (slot.page[variable.key] != nil)
    count += (variable.value.isEmpty ? 0 : 1) - (existed ? 1 : 0)
    guard !variable.value.isEmpty || slot.page[variable.key] != nil else { return false }
    slot.singles[variable.key] = variable
    (singleCount, singleBytes) = (singleCount + 1, singleBytes + variable.size)
    return true
  }

  private mutating func pack(_ number: UInt16, into changes: inout [VariableEntry]) {
    guard var slot = slots.removeValue(forKey: number) else { return }
    defer { slots[number] = slot }
    let before: Int = slot.page.stored.count
    let packed = slot.page.absorb(slot.singles.values.filter(\.fitsPages).sorted(by: VariableShelf.precedes))
    guard !packed.isEmpty else { return }
    pageBytes += slot.page.stored.count - before
    changes.append(.page(slot.page))
    for variable in packed {
      slot.singles[variable.key] = nil
      (singleCount, singleBytes) = (singleCount - 1, singleBytes - variable.size)
      changes.append(.removed(variable.key))
    }
  }

  private static func precedes(_ first: SharedVariable, _ second: SharedVariable) -> Bool {
    first.version != second.version ? first.version < second.version : first.key.lexicographicallyPrecedes(second.key)
  }
}
