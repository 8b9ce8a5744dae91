import Control
import FoundationEssentials
import Monitoring
import Testing

struct HookTests {
  @Test func filesAreReadAsPeopleSaveThem() throws {
    let text =
      "\u{feff}// chat\r\n\r\n Discord :\t\"https://a.example/b//c#d\" \r\n# pager\rprogram: /opt/my tools/page; x"
    let hooks = try Hook.parse(Array(text.utf8), file: "hooks")
    #expect(hooks.map(\.target) == ["https://a.example/b//c#d", "/opt/my tools/page; x"])
    #expect(hooks.map(\.description) == ["the discord hook on line 3", "the program hook on line 5"])
  }

  @Test(arguments: ["program: /bin/page # mine", "program = “/bin/page”// mine", "program:\u{a0}/bin/page\u{200b}"])
  func commentsAndQuotesAreNotPartOfATarget(line: String) throws {
    let latinComment: [UInt8] = [0x23, 0xfc, 0x0a]
    #expect(try Hook.parse(latinComment + Array(line.utf8), file: "hooks").map(\.target) == ["/bin/page"])
  }

  @Test(arguments: [
    ("https://a.example/SECRET", "hooks:1", "does not start with"), ("\nwebhook: ftp://SECRET", "hooks:2", "https://"),
    ("webhook: https://SECRET mine", "hooks:1", "a space"), ("program: SECRET", "hooks:1", "absolute path"),
    (String(repeating: "webhook: http://SECRET\n", count: 9), "hooks:9", "more than 8"),
    ("# SECRET", "hooks", "no hook"), ("w\0e\0b\0", "hooks", "UTF-8"),
  ])
  func mistakesAreNamedWithoutQuotingSecrets(text: String, place: String, cause: String) throws {
    let fault = try #require(throws: Fault.self) { try Hook.parse(Array(text.utf8), file: "hooks") }
    #expect(fault.place == place && fault.sentence.contains(cause) && !json(fault).contains("SECRET"))
  }

  @Test func utf16IsReadUnlessItIsDamaged() throws {
    let bytes: [UInt8] = [0xff, 0xfe] + "program: /bin/page\r\n".utf8.flatMap { [$0, 0] }
    #expect(try Hook.parse(bytes, file: "hooks").map(\.target) == ["/bin/page"])
    let fault = try #require(throws: Fault.self) { try Hook.parse(bytes + [0x0a], file: "hooks") }
    #expect(fault.place == "hooks" && fault.sentence.contains("damaged UTF-16"))
  }

  private struct Discord: Decodable {
    let content: String
    let allowedMentions: [String: [String]]
  }

  private func discord(_ texts: [String]) throws -> Discord {
    let notices = texts.map { Notice(.raised, at: monday, health: .degraded, text: $0) }
    return try #require(
      JSONLine.decode(Discord.self, from: HookMessage(network: "a_b", notices: notices).body(for: .discord)))
  }

  @Test func discordGetsNamesAsTextAndPingsNobody() throws {
    let message = try discord(["@everyone [x](y) **z**\n# big"])
    #expect(message.content == "**a\\_b**\n**Warning:** \\@everyone \\[x\\](y) \\*\\*z\\*\\*\\\\xa\\# big.")
    #expect(message.allowedMentions == ["parse": []])
  }

  @Test func discordsLimitIsKept() throws {
    let content = try discord(Array(repeating: String(repeating: "😀*", count: 900), count: 64)).content
    #expect(content.utf16.count <= HookMessage.discordLimit && content.hasSuffix("… and 62 more"))
  }
}
