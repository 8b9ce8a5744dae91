import Control
import EventLoop
import RathenaFirewall
import RathenaProtocol
import Wire

/// A held save on disk: its incident as a line of JSON, the save, and a checksum of both.
struct HeldFile: Sendable {
  /// Two states of the largest size, and a frame.
  private static let sizeLimit: Int = 3 * HistoryFile.stateLimit
  /// Lines of evidence in the incident, which stays in memory.
  private static let evidenceLimit: Int = 12

  let incident: Incident
  let save: HeldSave

  /// Adds the character and the evidence to `incident`.
  init(_ incident: Incident, _ save: HeldSave, _ layout: SaveLayout) {
    var incident = incident
    let lines = HeldFile.evidence(save, layout)
    incident.evidence =
      lines.prefix(HeldFile.evidenceLimit)
      + (lines.count > HeldFile.evidenceLimit ? ["and \(lines.count - HeldFile.evidenceLimit) more"] : [])
    incident.account = save.player.account == 0 ? nil : save.player.account
    incident.character = save.player.character == 0 ? nil : save.player.character
    incident.name = CharacterStatus(save.passed.status, layout).map { String(decoding: $0.name, as: UTF8.self) }
    (self.incident, self.save) = (incident, save)
  }

  /// Blocks.
  init(path: String) throws(Fault) {
    let bytes: [UInt8]
    do throws(UVError) {
      bytes = try Files.read(path, atMost: HeldFile.sizeLimit)
    } catch {
      throw Fault(.cannotRead, ["file": path, "reason": error.message], at: path)
    }
    let content = bytes.dropLast(8)
    guard bytes.suffix(8).elementsEqual(HeldFile.checksum(content)), let end = content.firstIndex(of: 0x0a),
      let incident = JSONLine.decode(Incident.self, from: content[..<end]),
      let save = content[(end + 1)...].withUnsafeBytes({ bytes in
        var reader = Reader(bytes)
        return try? HeldSave(&reader)
      })
    else { throw Fault(.cannotRead, ["file": path, "reason": "the held save is damaged"], at: path) }
    (self.incident, self.save) = (incident, save)
  }

  var encoded: [UInt8] {
    let content = JSONLine.encode(incident) + save.encoded
    return content + HeldFile.checksum(content[...])
  }

  private static func checksum(_ content: ArraySlice<UInt8>) -> [UInt8] {
    written(8) { $0.u64(content.withUnsafeBytes(HistoryFile.checksum)) }
  }

  /// What the char-server has, and what the host saved.
  static func evidence(_ save: HeldSave, _ layout: SaveLayout) -> [String] {
    let lines = save.differences(layout).map { FieldChange($0).sentence }
    let whole =
      save.needsOverwrite ? ["held whole, because this bridge could not compare it with an earlier state"] : []
    return lines.isEmpty && whole.isEmpty
      ? ["no gain of money, experience or items; other character data differs"] : lines + whole
  }
}

extension FieldChange {
  init(_ difference: CharacterState.Difference) {
    self.init(field: difference.field, before: difference.before, after: difference.after)
  }
}
