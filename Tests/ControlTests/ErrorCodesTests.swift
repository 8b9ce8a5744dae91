import Control
import FoundationEssentials
import Testing

struct ErrorCodesTests {
  @Test func everyCodeIsExplainedAndHelps() {
    let programs = ["mesh-ctl ", "sudo mesh-ctl ", "mesh-node", "ls ", "systemctl ", "apt ", "{fix}"]
    for code in ErrorCode.allCases {
      let text = code.text
      #expect(code.rawValue.count == 4 && code.rawValue.first == "M" && UInt16(code.rawValue.dropFirst()) != nil)
      #expect(text.explanation.count > 60 && text.explanation.hasSuffix("."), "\(code)")
      #expect(!text.title.isEmpty && !text.sentence.hasSuffix("."), "\(code)")
      #expect(programs.contains { text.help.hasPrefix($0) }, "\(code): \(text.help)")
      #expect(text.exit != .ok, "\(code)")
    }
    #expect(Set(ErrorCode.allCases.map(\.rawValue)).count == ErrorCode.allCases.count)
  }

  @Test func everyDeclaredCodeIsListed() throws {
    let folder = Golden.folder.appending(path: "../../../Sources/Operator/Control").standardizedFileURL.path
    var declared: [String] = []
    for file in try FileManager.default.subpathsOfDirectory(atPath: folder) where file.hasSuffix(".swift") {
      let text = try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8)
      declared += text.matches(of: /ErrorCode\(\s*"(M\d+)"/).map { String($0.1) }
    }
    #expect(declared.sorted() == ErrorCode.allCases.map(\.rawValue))
  }

  @Test func noErrorRecommendsSetupUnderFailover() {
    let advice = LocalAdvice(startCommand: "mesh-node", hasFailover: true, needsRoot: false)
    for code in ErrorCode.allCases {
      let help: String = advice.applied(to: Fault(code)).help ?? ""
      #expect(!help.hasPrefix("mesh-ctl setup"), "\(code.rawValue)")
    }
  }

  @Test func adviceFitsThePackage() {
    let advice = LocalAdvice(startCommand: "systemctl restart mesh-node", hasFailover: false, needsRoot: true)
    #expect(advice.applied(to: Fault(.noNode)).help == "systemctl restart mesh-node")
    let notes: String = advice.applied(to: Fault(.cannotRead)).notes.joined()
    #expect(notes.contains("sudo"))
  }

  @Test func everyCheckHasACode() {
    #expect(Set(DoctorCheck.allCases.map(\.code)).count == 11)
    #expect(DoctorCheck.allCases.count == 11)
  }

  @Test func placeholdersAreFilled() {
    let fault = Fault(.welcomeForAnother, ["theirs": "a", "ours": "{theirs}"])
    #expect(fault.sentence == "this welcome line is for a, not for this host ({theirs})")
    #expect(fault.exitCode == .badInput)
    // A missing value is seen, not hidden.
    #expect(Fault(.hostUnknown).sentence == "no host is called `{name}`")
    var unknown = fault
    unknown.code = "M999"
    #expect(unknown.exitCode == .failed)
  }

  @Test func exitCodesAreThoseOfTheTable() {
    #expect(ExitCode.allCases.map(\.rawValue) == [0, 1, 2, 3, 4, 5, 6, 64, 65, 69, 73, 77, 78, 130, 143])
  }

  /// docs/reference/errors.md is made from the table: `MESH_GOLDEN=write swift test --filter ControlTests` writes it.
  @Test func documentIsCurrent() throws {
    let file = Golden.folder.deletingLastPathComponent().appending(path: "../../docs/reference/errors.md")
      .standardizedFileURL
    if ProcessInfo.processInfo.environment["MESH_GOLDEN"] == "write" {
      try ErrorDocument.text.write(to: file, atomically: true, encoding: .utf8)
    }
    #expect(try String(contentsOf: file, encoding: .utf8) == ErrorDocument.text)
  }
}
