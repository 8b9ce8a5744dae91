import Foundation
import RathenaProtocol
import Testing

/// Keeps the tables of `docs/reference/frames.md` equal to the catalogue. `MESH_WRITE_PAGES=1` rewrites them.
@Suite struct FramePageTests {
  private let page = URL(filePath: #filePath).appending(path: "../../../docs/reference/frames.md").standardized
  private let marker = "<!-- Generated from FrameCatalogue. -->\n"

  @Test func pageIsUpToDate() throws {
    let committed = try String(contentsOf: page, encoding: .utf8)
    let introduction = try #require(committed.range(of: marker).map { committed[..<$0.upperBound] })
    let text = introduction + tables
    guard ProcessInfo.processInfo.environment["MESH_WRITE_PAGES"] != "1" else {
      return try Data(text.utf8).write(to: page)
    }
    #expect(committed == text, "run MESH_WRITE_PAGES=1 bootstrap/test FramePageTests")
  }

  private var tables: String {
    let requests = FrameCatalogue.requests.map {
      row($0.command, $0.name, words($0.size), words($0.subject), words($0.outage), words($0.authority))
    }
    let answers = FrameCatalogue.answers.map {
      row(
        $0.command, $0.name, $0.length.map(String.init) ?? "variable", words($0.route),
        $0.beneficiary == nil ? "" : "yes")
    }
    return """

      ## From map-servers

      | Frame | Purpose | Bytes | Subject | In an outage | A volunteer may send it if |
      |---|---|---|---|---|---|
      \(requests.joined(separator: "\n"))

      ## From the char-server

      | Frame | Purpose | Bytes | Goes to | [Follows its player](../design/bridge.md#paid-requests) |
      |---|---|---|---|---|
      \(answers.joined(separator: "\n"))

      """
  }

  private func row(_ command: UInt16, _ cells: String...) -> String {
    "| \(([String(command, radix: 16)] + cells).joined(separator: " | ")) |"
  }

  private func words(_ size: FrameSize) -> String {
    switch size {
    case .fixed(let length): "\(length)"
    case .variable(let least, let most): most == FrameTable.largest ? "\(least)+" : "\(least)–\(most)"
    case .records(let start, _, _): "\(start) + records"
    case .variables: "14 + variables"
    }
  }

  private func words(_ subject: Subject) -> String {
    switch subject.place {
    case .here: "Here"
    case .notElsewhere: "Not elsewhere"
    case .anywhere: subject == .nobody ? "" : "Anywhere"
    }
  }

  private func words(_ outage: RequestRule.Outage) -> String {
    switch outage {
    case .drop: ""
    case .wait, .waitOnce: "Waits"
    case .save: "Replicated"
    }
  }

  private func words(_ authority: Authority, isNested: Bool = false) -> String {
    switch authority {
    case .operatorOnly: "never"
    case .anyHost: "always"
    case .visitor: "visitor"
    case .signed, .spoken: "visitor, under that name"
    case .subjectsAccount(let offset): "byte \(offset) is the visitor's account"
    case .subjectsCharacter(let offset): "byte \(offset) is the visitor's character"
    case .namesVisitor: "it names a visitor"
    case .member(let kind, let offset, let role, let isSubject):
      "\(isSubject ? "the" : "a") visitor \(words(kind == .party ? .member : role)) the \(kind) at byte \(offset)"
    case .owns(let kind, _): "a visitor owns the \(kind)"
    case .field(let offset, _, let values):
      "byte \(offset) is \(values.count == 1 ? "\(values.lowerBound)" : "\(values.lowerBound)–\(values.upperBound)")"
    case .guildPosition: "the position is valid and not the master's"
    case .gmTyped: "a GM typed the command"
    case .clientAsked: "the client asked"
    case .rateLimited: "within the announcement limit"
    case .check(let check): words(check)
    case .all(let parts): parts.map { words($0, isNested: true) }.joined(separator: " and ")
    case .any(let parts):
      isNested
        ? "(\(parts.map { words($0, isNested: true) }.joined(separator: " or ")))"
        : parts.map { words($0) }.joined(separator: "; or ")
    case .droppedUnless(.operatorOnly): "then it is dropped"
    case .droppedUnless(let required): words(required) + "; otherwise it is dropped"
    }
  }

  private func words(_ role: GroupRole) -> String {
    switch role {
    case .member: "is in"
    case .master: "is master of"
    case .mayInvite: "may invite to"
    case .mayExpel: "may expel from"
    case .mayUseStorage: "may use the storage of"
    }
  }

  private func words(_ check: StatefulCheck) -> String {
    switch check {
    case .entry: "the player is on the way to this shard, or has opened a shop"
    case .knownLogin: "the player is not a shop"
    case .spouse: "a visitor is married to the other character"
    case .storageHolder: "this shard has opened the storage"
    case .notGuildMaster: "the subject is not the master"
    case .gmVisits: "a GM is on this shard"
    case .wholeExperience: "experience has 8 bytes"
    case .storageFits: "the guild's storage stays within its struct"
    case .homunculusClass: "the class exists"
    case .disbandedGuild: "the second guild was disbanded"
    case .castleOnShard: "the castle is on this shard"
    case .removedMember: "the subject has just left the guild"
    }
  }

  private func words(_ route: AnswerRoute) -> String {
    switch route {
    case .account, .character: "The player's map-server"
    case .asker(.boundItems): "The bridge, which stores them"
    case .asker, .senderName: "The map-server that asked"
    case .bridge: "The bridge"
    case .everyone(.all): "All"
    case .everyone(.members(let kind, _, _)): "Class 0, and hosts of \(kind) members"
    case .everyone(.roster(.party)): "Class 0, and hosts of party members"
    case .everyone(.roster(.guild)): "Class 0, and hosts of guild members; others get it without members and notice"
    case .everyone(.character), .everyone(.named): "Class 0, and the receiver's host"
    case .everyone(.staff): "Class 0, and hosts of GMs"
    }
  }
}
