import Configuration
import Control
import MeshNode
import SharedBook
import Testing

@Suite struct SettingChangeTests {
  private static let timeout = "p2p_settings.map_settings.failover_timeout"
  private static let profile = "p2p_settings.network.profile"

  private struct OneFile: FileSource {
    let text: String
    let user: UInt32 = 0

    func read(_ path: String, limit: Int) -> FileReading {
      path == "own" ? .found(FileFacts(device: 1, inode: 1, owner: 0, mode: 0o600), bytes: Array(text.utf8)) : .missing
    }
  }

  private func host(file: String = "", options: [String] = []) throws -> SettingChange.Host.State {
    .known(try #require(SettingsReader.load("own", options: options, from: OneFile(text: file)).settings))
  }

  /// With a host that has the defaults, and h2.
  private func check(
    _ path: String, _ value: String?, among values: [String: String] = [:], h2: SettingChange.Host.State
  )
    throws -> (refusal: [String], warnings: [String])
  {
    let change = SettingChange(try #require(Schema.setting(path)), to: value, among: values)
    let hosts = try [SettingChange.Host(name: "h1", state: host()), SettingChange.Host(name: "h2", state: h2)]
    do throws(Fault) {
      return ([], try change.check(on: hosts))
    } catch {
      return (error.evidence, [])
    }
  }

  @Test func aClashOrAnInvalidValueIsRefused() throws {
    let clash = try check(Self.profile, "wan", among: [Self.timeout: "5s"], h2: .unknown).refusal
    #expect(clash.count == 1 && clash[0].contains("failover_timeout` clashes with another shared value"))
    #expect(try check("network.encryption", "no", h2: .unknown).refusal.count == 1)
    #expect(try check("firewall.hard_zeny", "many", h2: .unknown).refusal.count == 1)
  }

  @Test func aClashWithAnotherHostsFileIsRefusedUntilBothValuesAreShared() throws {
    let h2 = try host(file: Self.timeout + ": 5s")
    #expect(try check(Self.profile, "wan", h2: h2).refusal.map { $0.prefix(6) } == ["on h2,"])
    #expect(try check(Self.timeout, "20s", h2: h2) == ([], []))
    #expect(try check(Self.profile, "wan", among: [Self.timeout: "20s"], h2: h2) == ([], []))
    #expect(try check(Self.timeout, nil, among: [Self.timeout: "20s", Self.profile: "wan"], h2: h2).refusal.count == 1)
  }

  @Test func aHostsOptionOrSilenceBlocksNothing() throws {
    for h2 in [try host(options: [Self.timeout + "=5s"]), .unknown] {
      let (refusal, warnings) = try check(Self.profile, "wan", h2: h2)
      #expect(refusal.isEmpty && warnings.count == 1 && warnings[0].contains("h2"))
      #expect(try check("firewall.hard_zeny", "1", h2: h2) == ([], []))
    }
  }

  @Test func anOutdatedHostGetsNoValueThatMayClash() throws {
    let old = SettingChange.Host.State.outdated(release: "0.5.0")
    #expect(try check(Self.profile, "wan", h2: old).refusal.map { $0.prefix(13) } == ["h2 runs 0.5.0"])
    #expect(try check("firewall.hard_zeny", "1", h2: old) == ([], []))
    #expect(try check(Self.timeout, "20s", among: [Self.timeout: "5s", Self.profile: "wan"], h2: old).refusal.isEmpty)
  }

  @Test func aLostBookGetsTheValuesOfTheFileUntilAnotherCopyArrives() {
    var book = Book()
    book.recover([Self.profile: "wan", Self.timeout: "20s"])
    book.merge(Book.Entry(key: BookKey.settings + Self.timeout, stamp: 1, value: []))
    #expect(book.sharedValues == [Self.profile: "wan"])
    book.recover(["p2p_settings.firewall.hard_zeny": "0"])
    #expect(book.sharedValues == [Self.profile: "wan"])
  }
}
