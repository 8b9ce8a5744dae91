import ArgumentParser
import Control

struct CharCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "char", abstract: "Compare or restore earlier saves of one character.",
    discussion: """
        mesh-ctl char touched host2 --since 2h
        mesh-ctl char history Alice
        mesh-ctl char diff Alice 14
        mesh-ctl char restore Alice 14 --reason "minted zeny"

      Run these commands on a class 0 host.
      """,
    subcommands: [CharHistoryCommand.self, CharDiffCommand.self, CharRestoreCommand.self, CharTouchedCommand.self])
}

struct CharHistoryCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "history", abstract: "List the kept versions of a character.",
    discussion: """
        mesh-ctl char history Alice

      An `entry` is the character as the char-server handed it to a host; a `save` is what the host sent back.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: "A character's name or id.")
  var character: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: CharacterHistoryReply = try console.connect().ask(CharacterHistoryRequest(character: character))
      console.show(reply, console.firewallScreen.page(reply))
      return .ok
    }
  }
}

struct CharDiffCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "diff", abstract: "Compare money, levels and items in two versions of a character.",
    discussion: "  mesh-ctl char diff Alice 14\n  mesh-ctl char diff Alice 14 17")

  @OptionGroup var global: GlobalOptions

  @Argument(help: "A character's name or id.")
  var character: String

  @Argument(help: "A version from `mesh-ctl char history`.")
  var from: UInt32

  @Argument(help: "Another version (default: the newest).")
  var to: UInt32?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: CharacterDiffReply = try console.connect().ask(
        CharacterDiffRequest(character: character, version: from, to: to))
      console.show(reply, console.firewallScreen.page(reply))
      return .ok
    }
  }
}

struct CharRestoreCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "restore", abstract: "Write a kept version of a character to the char-server.",
    discussion: """
        mesh-ctl char restore Alice 14 --dry-run
        mesh-ctl char restore Alice 14 --disconnect --reason "minted zeny"

      Restores the character, its inventory and cart, and its account's storage, bank and cash points. The replaced \
      state becomes a version, so another restore undoes this one.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var danger: DangerOptions

  @Argument(help: "A character's name or id.")
  var character: String

  @Argument(help: "A version from `mesh-ctl char history`.")
  var version: UInt32

  @Flag(name: .long, help: "Disconnect the player first if the account is in the game.")
  var disconnect: Bool = false

  func run() throws {
    let request = CharacterRestoreRequest(character: character, version: version, disconnect: disconnect)
    try danger.run(request, "restore \(version)", "char restore", global)
  }
}

struct CharTouchedCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "touched", abstract: "List the characters that a host has served since a time.",
    discussion: """
        mesh-ctl char touched host2 --since 2h

      RESTORE TO is each character's last version before that.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: "A host's name or id.")
  var host: String

  @Option(name: .long, help: ArgumentHelp("An age (10m) or a time (2026-05-04T20:14:03Z).", valueName: "when"))
  var since: Moment

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      console.showIfSlow("reading the saves")
      // The node reads the history of every character that has played since.
      let client = try console.connect(timeout: max(.seconds(30), global.timeout.duration))
      let start = since.timestamp(now: console.now)
      var reply: TouchedReply = try client.ask(TouchedRequest(host: host, since: start, after: 0))
      while reply.more, let last = reply.characters.last {
        let page: TouchedReply = try client.ask(
          TouchedRequest(host: host, since: start, after: UInt64(last.character)))
        reply.characters += page.characters
        reply.more = page.more
      }
      console.show(reply, console.firewallScreen.page(reply))
      return .ok
    }
  }
}
