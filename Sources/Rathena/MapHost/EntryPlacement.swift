import RathenaProtocol
import Wire

/// Makes a map-server place an entering player on the map that the client was told to load.
///
/// rAthena treats every entry as a login: it moves a player from a `nosave` map or an ended instance to the save point,
/// and refuses the player when another map-server has that map. It uses the save point without any check, though. So
/// the entry frame carries the destination as its save point and an unknown map as its last point. `EntryScript` then
/// restores the save point in the map-server, and saves that come before that are corrected here.
///
/// Source: `pc_authok` and `pc_lastpoint_special` of rAthena.
package struct EntryPlacement {
  private static let unknownMap: String = "mesh_entry"
  private static let noise: [UInt8] = Array("Map \"\(unknownMap)\" not found in index list!".utf8)
  /// Marks a borrowed save point. The mark lies behind the end of the map name, and `savepoint` clears it.
  private static let markOffset: Int = LinkMapName.size - 1
  private static let mark: UInt8 = 0xa5
  /// One autosave and one final save can be under way while the script is.
  private static let expectedCorrections: Int = 2

  private struct Borrowed {
    let script: EntryScript
    var isScriptSent: Bool = false
    var correctionsAfterScript: Int = 0
  }

  /// By character; nil after an entry that was not changed.
  private var entries: NewestEntries<UInt32, Borrowed?> = NewestEntries(atLeast: LinkLimits.players)

  init() {}

  /// Whether this console line, without its line end, is rAthena's remark about the unknown map.
  package static func isEntryNoise(_ line: ArraySlice<UInt8>) -> Bool { line.suffix(noise.count) == noise[...] }

  /// The 2afd for the map-server, or nil when the char-server's frame is right as it is.
  ///
  /// - Parameters:
  ///   - frame: the char-server's 2afd.
  ///   - layout: of the character in the frame.
  ///   - templates: of instances, besides those named like `1@tower`.
  ///   - isLoaded: whether the map-server has a map.
  /// - Returns: a frame of the same length.
  mutating func entry(
    _ frame: Frame, layout: CharacterLayout, templates: Set<LinkMapName> = [], isLoaded: (LinkMapName) -> Bool
  ) -> [UInt8]? {
    guard let accepted = try? AuthAcceptedFrame(frame, layout.entry) else { return nil }
    entries.set(nil, for: accepted.player.character)
    let isShop = accepted.loginID1 == 0 && accepted.loginID2 == 0
    guard !isShop, let status = accepted.status.verified(layout), let instance = status.lastInstance,
      let destination = status.lastPoint, let savePoint = status.savePoint,
      accepted.isChangingServers || !isLoaded(savePoint.map)
    else { return nil }
    let start = frame.count - status.size
    var bytes = [UInt8](frame.bytes)
    bytes.overwrite(at: start + layout.savePoint) { $0.doorPlace(destination) }
    bytes.overwrite(at: start + layout.savePoint + EntryPlacement.markOffset) { $0.u8(EntryPlacement.mark) }
    let redirect: EntryScript.Redirect
    if accepted.isChangingServers || instance == 0 {
      // The extension moves a player from the template into the restored instance.
      let isTemplate = destination.map.isTemplate || templates.contains(destination.map)
      redirect = !accepted.isChangingServers ? .ifNoSave : isTemplate ? .ifOn(destination.map) : .never
      bytes.overwrite(at: start + layout.lastPoint) { $0.linkText(EntryPlacement.unknownMap, size: LinkMapName.size) }
    } else {
      // The map-server needs the last point to reconnect the player to the instance.
      redirect = .ifOn(destination.map)
    }
    entries.set(Borrowed(script: EntryScript(savePoint: savePoint, redirect: redirect)), for: accepted.player.character)
    return bytes
  }

  /// The script to send when the map-server asks for status changes: the character is complete but not in the game yet.
  mutating func takeScript(for character: UInt32) -> EntryScript? {
    guard case var borrowed?? = entries[character], !borrowed.isScriptSent else { return nil }
    borrowed.isScriptSent = true
    entries.set(borrowed, for: character)
    return borrowed.script
  }

  /// A 2b01 with the real save point, or nil when the frame has it. `hasScriptFailed` is true at most once per entry.
  mutating func corrected(_ frame: Frame, layout: CharacterLayout) -> (save: [UInt8], hasScriptFailed: Bool)? {
    guard let save = try? SaveFrame(frame) else { return nil }
    let field = frame.count - save.status.size + layout.savePoint
    guard (try? frame.u8(at: field + EntryPlacement.markOffset)) == EntryPlacement.mark,
      case var borrowed?? = entries[save.player.character]
    else { return nil }
    if borrowed.isScriptSent { borrowed.correctionsAfterScript += 1 }
    entries.set(borrowed, for: save.player.character)
    var bytes = [UInt8](frame.bytes)
    bytes.overwrite(at: field) { $0.doorPlace(borrowed.script.savePoint) }
    return (bytes, borrowed.correctionsAfterScript == EntryPlacement.expectedCorrections + 1)
  }
}
