package import Control
import Glibc
import KeyStore

/// The NPC that pays contributors for their hosts' player-hours, and its place in a tree.
package struct RewardScript {
  package static let path: String = "npc/mesh_rewards.txt"
  package static let map: String = "prontera"
  /// The ids of its two statements. With them, a volunteer can read a visitor's hours and mark them as paid.
  package static let callSites: [String] = ["1dca26b40bd5", "47e9bcae334b"]

  package static let text: String = """
    // Pays contributors for the player-hours of their hosts. `mesh-ctl rewards enable` has written this file.
    // You can change the place, the words and the reward, and then deploy.
    \(map),161,170,4\tscript\tHost Rewards#mesh\t4_F_KAFRA1,{
    \t.@points_per_hour = 1;
    \t.@rows = query_sql("SELECT COALESCE(SUM(player_seconds), 0) DIV 3600, "
    \t\t+ "(SELECT COALESCE(MAX(hours), 0) FROM p2p_hours_paid WHERE account_id = " + getcharid(3) + ") "
    \t\t+ "FROM p2p_player_hours WHERE account_id = " + getcharid(3), .@served, .@paid);
    \tif (.@rows != 1) {
    \t\tmes "[Host Rewards]", "I cannot read the records now. Please come back later.";
    \t\tclose;
    \t}
    \t// The variable is saved together with the points. The table never falls, even if a host resets that variable.
    \t.@paid = max(.@paid, #MESH_HOURS_PAID);
    \t// Hours beyond the cap of cash points stay due.
    \t.@due = min(.@served - .@paid, (1000000000 - #CASHPOINTS) / .@points_per_hour);
    \tif (.@due > 0) {
    \t\t.@paid += .@due;
    \t\t#MESH_HOURS_PAID = .@paid;
    \t\t#CASHPOINTS += .@due * .@points_per_hour;
    \t}
    \tif (.@paid > 0)
    \t\tquery_sql "INSERT INTO p2p_hours_paid SELECT account_id, LEAST(SUM(player_seconds) DIV 3600, " + .@paid + ") "
    \t\t\t+ "FROM p2p_player_hours WHERE account_id = " + getcharid(3) + " GROUP BY account_id "
    \t\t\t+ "ON DUPLICATE KEY UPDATE hours = GREATEST(hours, VALUES(hours))";
    \tmes "[Host Rewards]", "Your hosts have served " + .@served + " player-hours.";
    \tif (.@due > 0)
    \t\tmes "Here are " + (.@due * .@points_per_hour) + " cash points. Thank you!";
    \telse
    \t\tmes "Nothing is due now.";
    \tclose;
    }

    """

  package let scriptFile: String
  /// An earlier file may have the operator's edits, so it stays.
  package let isNew: Bool
  private let listFile: String
  private let list: [UInt8]

  package init(in root: String) throws(Fault) {
    let (main, own) = ("conf/map_athena.conf", "conf/import/map_conf.txt")
    // Git ignores the second file, but a fork may not import it.
    let path: String = try ServerConfiguration(main, of: root).end(of: own, in: root) == nil ? main : own
    (scriptFile, listFile) = ("\(root)/\(RewardScript.path)", "\(root)/\(path)")
    isNew = !PrivateFile.exists(scriptFile)
    list = try TreePath.content(path, in: root, limit: ServerConfiguration.sizeLimit) ?? []
  }

  package func writeScript() throws(Fault) {
    if isNew { try TreeWriter.write(Array(RewardScript.text.utf8), to: scriptFile, mode: 0o644) }
  }

  /// Adds or removes the line that loads the script.
  package func load(_ isWanted: Bool) throws(Fault) {
    let own: [UInt8] = Array("npc: \(RewardScript.path)".utf8)
    let lines: [ArraySlice<UInt8>] = list.split(separator: 0x0a, omittingEmptySubsequences: false)
    let others: [ArraySlice<UInt8>] = lines.filter { $0.filter { $0 != 0x0d } != own }
    guard isWanted == (others.count == lines.count) else { return }
    let added: [UInt8] = isWanted ? (list.last ?? 0x0a == 0x0a ? [] : [0x0a]) + own + [0x0a] : []
    try TreeWriter.write(others.joined(separator: [0x0a]) + added, to: listFile, mode: 0o640)
  }

  /// Makes the tree as it was.
  package func restore() throws(Fault) {
    if isNew { unlink(scriptFile) }
    try TreeWriter.write(list, to: listFile, mode: 0o640)
  }
}
