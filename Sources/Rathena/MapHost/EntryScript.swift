import RathenaProtocol
import Wire

/// The script that gives a player the real save point back after `EntryPlacement` has borrowed the field.
///
/// The script travels as a bonus script, the only char-link frame that makes a map-server run code for one player. It
/// runs before `OnPCLoginEvent` and is already expired, so the map-server never saves it.
package struct EntryScript {
  /// Loaded by every map-server. A bonus script cannot warp: the player is still loading.
  package static let npc: String = """
    -\tscript\tMeshEntry\t-1,{
    OnPCLoginEvent:
    \tif (@mesh_return) addtimer 1, "MeshEntry::OnReturn";
    \tend;
    OnReturn:
    \twarp "SavePoint", 0, 0;
    \tend;
    }

    """

  /// When a single map-server would have put the player on the save point instead.
  enum Redirect {
    case never
    case ifNoSave
    /// The player is on this template and not in a copy of it: the instance has ended.
    case ifOn(LinkMapName)
  }

  let savePoint: DoorPlace
  let redirect: Redirect

  /// 2b2f with this one script.
  func frame(character: UInt32, layout: BonusScriptLayout) -> [UInt8] {
    let header = 9
    var frame = [UInt8](repeating: 0, count: header + layout.size)
    frame.overwrite(at: 0) {
      $0.command(Command.bonusScripts)
      $0.u16(UInt16(clamping: header + layout.size))
      $0.u32(character)
      $0.u8(1)
      $0.linkText(text, size: layout.duration)
    }
    // Both are -1: expired, and without an icon.
    frame.overwrite(at: header + layout.duration) { $0.u64(.max) }
    frame.overwrite(at: header + layout.icon) { $0.u16(.max) }
    return frame
  }

  /// `savepoint` refuses a blocked cell, which a stored save point can be, so the cell is opened for that one command.
  private var text: String {
    let cell = "\(EntryScript.literal(savePoint.map)),\(savePoint.x),\(savePoint.y)"
    let setWalkable = "if(.@b) setcell \(cell),\(savePoint.x),\(savePoint.y),cell_walkable"
    return "if(@mesh_entered) end; @mesh_entered=1; .@b=!checkcell(\(cell),cell_chkreach); "
      + "\(setWalkable),1; savepoint \(cell); \(setWalkable),0; @mesh_return=\(redirectCondition);"
  }

  private var redirectCondition: String {
    switch redirect {
    case .never: "0"
    case .ifNoSave: "(getmapflag(strcharinfo(3),mf_nosave) && strcharinfo(3)!=\"sec_pri\")"
    case .ifOn(let template): "(strcharinfo(3)==\(EntryScript.literal(template)))"
    }
  }

  private static func literal(_ map: LinkMapName) -> String {
    precondition(map.isPlain, "EntryPlacement accepts only plain map names")
    return "\"\(map)\""
  }
}
