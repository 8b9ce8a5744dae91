import Control
import EventLoop
import RathenaFirewall
import RathenaProtocol
import Wire

/// Answers `mesh-ctl char` from the history's files, on the pool.
struct HistoryQueries {
  struct Character: Sendable {
    let name: CharacterName
    let file: HistoryFile

    /// The last version that the char-server had, ignoring entries of a single storage.
    var newest: HistoryFile.Record? { file.records.last { $0.entry.kind != .held && $0.state?.status != nil } }

    func state(_ version: UInt32) throws(Fault) -> CharacterState {
      guard let state = file.state(ofVersion: version) else {
        throw Fault(.characterUnknown, ["what": "version \(version) of \(name.shown)"])
      }
      return state
    }
  }

  let folder: HistoryFolder
  let layout: SaveLayout

  func find(_ text: String) throws -> Character {
    let ids = try folder.characters(called: text)
    let shown = text.printable(limit: 32)
    guard ids.count < 2 else {
      throw Fault(
        .characterUnknown,
        ["what": "single character called `\(shown)`; give one of the ids \(Plural.named(ids, String.init))"])
    }
    guard let id = ids.first, let file = try folder.read(id), let character = character(id, file) else {
      throw Fault(.characterUnknown, ["what": "history of `\(shown)`"])
    }
    return character
  }

  private func character(_ id: UInt32, _ file: HistoryFile) -> Character? {
    let name = file.name.isEmpty ? nil : String(decoding: file.name, as: UTF8.self)
    return file.records.last?.state.map {
      Character(name: CharacterName(character: id, account: $0.player.account, name: name), file: file)
    }
  }

  /// Hosts have ids only; the caller adds their names.
  func history(of text: String, at: Timestamp) throws -> CharacterHistoryReply {
    let character = try find(text)
    let versions = character.file.records.map { record in
      var entry = VersionEntry(
        version: record.number, at: Timestamp(nanoseconds: record.entry.at),
        kind: HistoryQueries.word(record.entry.kind),
        host: record.entry.host.map { HostName(id: $0.description, name: nil) })
      guard let state = record.state else { return entry }
      let status = CharacterStatus(state.status, layout)
      let lists = state.storages.values.compactMap { ItemList(storage: $0, layout) }
      (entry.zeny, entry.baseLevel, entry.bank) = (status?.zeny, status?.baseLevel, state.balances[.bank])
      entry.cash = state.balances[.cash].map { $0 + (state.balances[.kafra] ?? 0) }
      entry.items = lists.isEmpty ? nil : lists.reduce(0) { $0 + $1.count }
      return entry
    }
    return CharacterHistoryReply(at: at, subject: character.name, versions: versions)
  }

  func diff(of text: String, from: UInt32, to: UInt32?) throws -> CharacterDiffReply {
    let character = try find(text)
    let to = to ?? character.newest?.number ?? from
    let changes = try character.state(from).differences(to: character.state(to), layout)
    return CharacterDiffReply(subject: character.name, from: from, to: to, changes: changes.map(FieldChange.init))
  }

  /// One more than a page, if there are more.
  func touched(by host: HostID, since: Timestamp, after: UInt64) throws(UVError) -> [TouchedCharacter] {
    var found: [TouchedCharacter] = []
    for id in try folder.characters(writtenSince: since.nanoseconds)
    where id > after && found.count <= TouchedRequest.pageLimit {
      guard let file = try folder.read(id) else { continue }
      let entries = file.records.map(\.entry)
      guard let touch = Retention.touch(by: host, since: since.nanoseconds, in: entries),
        let name = character(id, file)?.name
      else { continue }
      found.append(
        TouchedCharacter(
          character: id, account: name.account, name: name.name, first: Timestamp(nanoseconds: entries[touch.first].at),
          last: Timestamp(nanoseconds: entries[touch.last].at),
          restoreVersion: touch.before.map { file.records[$0].number },
          playedElsewhere: entries[touch.first...].contains { $0.host != nil && $0.host != host }))
    }
    return found
  }

  static func word(_ kind: CharacterVersion.Kind) -> String { kind == .beforeEdit ? "before_edit" : "\(kind)" }
}
