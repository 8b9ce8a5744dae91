import Backups
import Control
import HostSetup
import RathenaTree

/// What a restore does about accounts that other games use too.
struct RestoredLogins {
  private let own: GameClaims
  private let sharers: [OtherGame]
  /// The login-server is another game's.
  private let isShared: Bool
  private let keepsAccounts: Bool

  init(_ own: GameClaims, _ conflicts: GameConflicts, isShared: Bool, isKeepingWanted: Bool) {
    let sharers = conflicts.sharers(of: own)
    (self.own, self.isShared, self.sharers) = (own, isShared, sharers)
    keepsAccounts = !isShared && (isKeepingWanted || !sharers.isEmpty)
  }

  var steps: [String] {
    guard keepsAccounts else { return [] }
    let users = sharers.map { ", for " + $0.shown }.joined()
    return ["Keep the login-server's tables as they are now\(users). Only missing ones come from the backup"]
  }

  func keptTables(of entry: BackupManifest.Database) -> DatabaseLoad.KeptTables {
    guard keepsAccounts, let logins = own.logins, logins.name == entry.name else { return .named([]) }
    return logins.servesOnlyLogins ? .all : .named(own.account.loginTables)
  }

  /// The accounts and the games may now be of different times. Returns warnings. It can be repeated.
  func reconcile() -> [String] {
    guard keepsAccounts || isShared else { return [] }
    let games = [own] + (keepsAccounts ? sharers.compactMap(\.claims) : [])
    var warnings: [String] = []
    for account in games.map(\.account) {
      do throws(Fault) {
        try account.applyConfiguredPassword(command: "restore")
        if let id = try account.reserveLostIDs(command: "restore") {
          warnings.append(
            "warning: characters have lost their accounts; the blocked account \(id) keeps those ids unused")
        }
        try account.verify(orHolds: "", command: "restore")
      } catch {
        // The other game may be waiting for its own restore.
        let cause = ([error.sentence] + error.evidence).joined(separator: ": ")
        warnings.append("warning: check the game with the server account `\(account.user.printable())`: \(cause)")
      }
    }
    return warnings
  }
}
