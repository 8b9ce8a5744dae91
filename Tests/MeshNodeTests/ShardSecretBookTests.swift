import MeshNode
import NodeCore
import RathenaProtocol
import SharedBook
import Testing
import Wire

@Suite struct ShardSecretBookTests {
  private let home = HostID(rawValue: 1)
  private let second = HostID(rawValue: 2)
  private let secret = [UInt8](repeating: 3, count: ShardSecrets.size)

  private func advance(
    _ book: inout Book, on host: HostID, isFiled: Bool = true, hasOldOwners: Bool = false, at time: UInt64 = 1_000
  ) -> ShardSecrets {
    var survey = ShardSecretBook.Survey()
    survey.isSteward = host == home
    survey.keepers = [host == home ? second : home]
    survey.hasOldOwners = hasOldOwners
    ShardSecretBook.advance(&book, filed: isFiled ? book : Book(), on: host, survey, at: time) { secret }
    return ShardSecretBook.secrets(in: book)
  }

  @Test func aSecretIsUsedOnlyWhenEveryClassZeroDiskHasIt() {
    var book = Book()
    #expect(advance(&book, on: second) == ShardSecrets())
    #expect(advance(&book, on: home) == ShardSecrets(secrets: [secret]))
    #expect(!advance(&book, on: home).isInUse)
    #expect(!advance(&book, on: second, isFiled: false).isInUse)
    #expect(advance(&book, on: second) == ShardSecrets(secrets: [secret], isInUse: true))
  }

  @Test func anOldVolunteerDelaysItByAWeekAtMost() {
    var book = Book()
    for host in [home, home, second] { #expect(!advance(&book, on: host, hasOldOwners: true).isInUse) }
    #expect(!advance(&book, on: home, hasOldOwners: true, at: 999 + ShardSecretBook.upgradeTime).isInUse)
    #expect(advance(&book, on: home, hasOldOwners: true, at: 1_000 + ShardSecretBook.upgradeTime).isInUse)
  }

  @Test func aRestoredGameBeginsWithANewSecret() {
    var book = Book()
    for host in [home, home, second] { _ = advance(&book, on: host) }
    ShardSecretBook.noteSealed(.bridge, in: &book, at: 1)
    #expect(
      ShardSecretBook.secrets(in: book) == ShardSecrets(secrets: [secret], isInUse: true, sealedShards: [.bridge]))
    #expect(ShardSecretBook.secrets(in: book.restored(from: home, on: second)) == ShardSecrets())
  }
}
