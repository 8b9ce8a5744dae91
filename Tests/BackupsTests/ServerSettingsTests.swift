import Backups
import Testing

@Suite struct ServerSettingsTests {
  private func advice(from earlier: String, to present: String) throws -> [String] {
    let settings = try [earlier, present].map { try #require(ServerSettings([$0, "SYSTEM", "UTC", "OFF", "1"])) }
    return settings[0].advice(for: settings[1])
  }

  @Test func theModeOfAReplicatedDatabaseNeedsNoChange() throws {
    #expect(try advice(from: "STRICT_TRANS_TABLES", to: "STRICT_TRANS_TABLES,NO_ENGINE_SUBSTITUTION").isEmpty)
  }

  @Test func anotherModeIsNamed() throws {
    let lines = try advice(from: "", to: "STRICT_TRANS_TABLES")
    #expect(lines.count == 1 && lines[0].hasSuffix(#"[mysqld]  sql_mode="""#))
  }
}
