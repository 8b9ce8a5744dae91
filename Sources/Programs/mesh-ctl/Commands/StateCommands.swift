import ArgumentParser
import Control
import Glibc
import SystemPackage
import Wire

struct StateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "state", abstract: "Read, write, watch or restore a shard's replicated state.",
    discussion: """
        mesh-ctl state put prontera greeting hello
        mesh-ctl state get prontera greeting
        mesh-ctl state list prontera

      Run these commands on the shard's owner (see `mesh-ctl map NAME`); other hosts exit with 5. `state watch` also \
      works on a replica.
      """,
    subcommands: [
      StateGetCommand.self, StatePutCommand.self, StateDeleteCommand.self, StateListCommand.self,
      StateWatchCommand.self, StateHistoryCommand.self, StateRestoreCommand.self,
    ])
}

/// What keys and values look like.
struct StateForm: ParsableArguments {
  @Flag(name: .long, help: "Read and print keys and values in hexadecimal.")
  var hex = false

  func bytes(_ argument: String, _ name: String) throws(Fault) -> [UInt8] {
    guard hex else { return Array(argument.utf8) }
    guard let bytes = [UInt8](hexadecimal: argument) else {
      throw Fault(
        .badOption,
        ["option": "--hex", "reason": "\(name) is not an even number of hexadecimal digits", "command": "state"])
    }
    return bytes
  }

  /// Bytes that are no text are shown as `0x00ff`.
  func shown(_ bytes: StateBytes) -> String {
    if hex { return (bytes.bytes ?? []).hex }
    return bytes.text?.printable() ?? "0x" + (bytes.bytes ?? []).hex
  }

  /// What to write after an option so that it means this key.
  func argument(_ key: StateBytes) -> String {
    guard !hex, let text = key.text, text.printable() == text, !text.contains("'") else {
      return (hex ? "" : "--hex ") + "--after " + (key.bytes ?? []).hex
    }
    return "--after '\(text)'"
  }
}

struct StateGetCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "get", abstract: "Print a key's value. Exits with 1 if the key does not exist.",
    discussion: """
        mesh-ctl state get prontera greeting
        mesh-ctl state get prontera greeting --json    with its sequence
        mesh-ctl state get prontera picture --raw > picture.png
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var form: StateForm

  @Argument(help: "A shard or one of its maps.")
  var shard: String

  @Argument(help: "The key.")
  var key: String

  @Flag(name: .long, help: "Print exactly the bytes of the value, and nothing else.")
  var raw = false

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let request = StateGetRequest(shard: shard, key: try form.bytes(key, "the key"))
      let reply: StateReply = try console.connect().ask(request)
      let value = reply.value.map { form.shown($0) + "\n" } ?? ""
      if raw, !console.options.json {
        try console.printBytes(reply.value?.bytes ?? [])
      } else {
        console.show(
          reply, text: value,
          plain: [form.shown(reply.key), reply.value.map(form.shown) ?? "-", "\(reply.sequence)"]
            .joined(separator: "\t") + "\n",
          verdict: value, ends: false)
      }
      if reply.value == nil {
        console.say("there is no key \(form.shown(reply.key)) in \(reply.shard.printable(limit: 31))")
      }
      return reply.value == nil ? .failed : .ok
    }
  }
}

/// How a write is to be made.
struct StateWriteOptions: ParsableArguments {
  @Option(
    name: .customLong("class"),
    help: ArgumentHelp(
      "When to acknowledge: critical, once on disk at every in-sync replica; normal, once all have received it; volatile, immediately and without logging.",
      valueName: "critical|normal|volatile"))
  var durability: StateDurability = .critical

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Write only if the key has this sequence number (0: only if it does not exist).", valueName: "sequence"))
  var expect: UInt64?

  @Option(
    name: .long,
    help: ArgumentHelp("Writer id, so that a retried write is applied only once.", valueName: "number"))
  var client: UInt64 = 0

  @Option(
    name: .long, help: ArgumentHelp("With --client: a number that increases with each write.", valueName: "number"))
  var clientSequence: UInt64 = 0

  func validate() throws {
    guard (client == 0) == (clientSequence == 0) else {
      throw ValidationError("--client and --client-sequence go together; both begin with 1.")
    }
  }
}

extension StateDurability: ExpressibleByArgument {}

struct StatePutCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "put", abstract: "Write a key and wait for the acknowledgement.",
    discussion: """
        mesh-ctl state put prontera greeting hello
        mesh-ctl state put prontera greeting hello --expect 0    only when new
        mesh-ctl state put prontera picture < picture.png
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var form: StateForm
  @OptionGroup var write: StateWriteOptions

  @Argument(help: "A shard or one of its maps.")
  var shard: String

  @Argument(help: "The key, at most 256 bytes.")
  var key: String

  @Argument(help: "The value, at most 128 KiB (default: standard input).")
  var value: String?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let key = try form.bytes(key, "the key")
      let bytes = if let value { try form.bytes(value, "the value") } else { try standardInput(console) }
      try console.write(StatePutRequest(shard: shard, key: key, value: bytes), write, "written")
      return .ok
    }
  }

  /// One byte more than may be is enough to know that it is too much.
  private static let valueLimit = 128 << 10

  private func standardInput(_ console: Console) throws(Fault) -> [UInt8] {
    guard isatty(STDIN_FILENO) == 0 else {
      throw Fault(
        .badOption,
        ["option": "VALUE", "reason": "is missing, and standard input is a terminal", "command": "state put"])
    }
    let bytes = try console.readInput(limit: StatePutCommand.valueLimit)
    guard bytes.count <= StatePutCommand.valueLimit else {
      throw Fault(.stateTooLarge, ["shard": shard.printable(limit: 31)])
    }
    return bytes
  }
}

struct StateDeleteCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Delete a key and wait for the acknowledgement.",
    discussion: """
        mesh-ctl state delete prontera greeting
        mesh-ctl state delete prontera greeting --expect 17
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var form: StateForm
  @OptionGroup var write: StateWriteOptions

  @Argument(help: "A shard or one of its maps.")
  var shard: String

  @Argument(help: "The key.")
  var key: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let key = try form.bytes(key, "the key")
      try console.write(StateDeleteRequest(shard: shard, key: key), write, "deleted")
      return .ok
    }
  }
}

extension Console {
  fileprivate func write(_ request: some StateWriteRequest, _ options: StateWriteOptions, _ word: String) throws(Fault)
  {
    var write = request
    write.durability = options.durability
    write.expected = options.expect
    write.client = options.client
    write.clientSequence = options.clientSequence
    let reply: StateWriteReply = try connect().ask(write)
    // What is volatile stands in no log.
    let place =
      reply.sequence == 0
      ? "in epoch \(reply.epoch), not in the log" : "sequence \(reply.sequence) in epoch \(reply.epoch)"
    let sentence = "\(word): \(place)\n"
    show(reply, text: sentence, plain: reply.plain, verdict: sentence)
  }

  fileprivate func printBytes(_ bytes: [UInt8]) throws(Fault) {
    // Half a value must not pass for a whole one.
    do { try FileDescriptor.standardOutput.writeAll(bytes) } catch {
      throw Fault(.cannotWrite, ["file": "standard output", "reason": "\(error)"])
    }
  }
}

struct StateListCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List up to 1,000 keys in order, with sequence number and size.",
    discussion: """
        mesh-ctl state list prontera
        mesh-ctl state list prontera --prefix char/ --limit 20
        mesh-ctl state list prontera --after char/2000113
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var form: StateForm

  @Argument(help: "A shard or one of its maps.")
  var shard: String

  @Option(name: .long, help: "Only keys with this prefix.")
  var prefix: String = ""

  @Option(name: .long, help: ArgumentHelp("Only keys that come after this one.", valueName: "key"))
  var after: String?

  @Option(name: .long, help: "Maximum number of entries.")
  var limit: Int = StateListRequest.limitMaximum

  func validate() throws {
    guard (1...StateListRequest.limitMaximum).contains(limit) else {
      throw ValidationError("--limit is 1 to \(StateListRequest.limitMaximum); go on with --after.")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: StateListReply = try console.connect().ask(
        StateListRequest(
            shard: shard, prefix: try form.bytes(prefix, "the prefix"),
            after: try after.map { key throws(Fault) in try form.bytes(key, "--after") }, limit: limit))
      console.show(
        reply, text: StateScreen.text(reply, shown: form.shown, for: console.terminal),
        plain: StateScreen.plain(reply, shown: form.shown, header: console.wantsHeader),
        verdict: Plural.of(reply.entries.count, "key") + (reply.more ? ", and more\n" : "\n"))
      if reply.more, let last = reply.entries.last {
        console.say("more keys follow: \(form.argument(last.key))")
      }
      return .ok
    }
  }
}

struct StateWatchCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "watch", abstract: "Print each committed change until Ctrl-C.",
    discussion: """
        mesh-ctl state watch prontera
        mesh-ctl state watch prontera --prefix char/ --json

      Needs a local replica. If the replica moves away, the command names the owner and exits with 5.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var form: StateForm

  @Argument(help: "A shard or one of its maps.")
  var shard: String

  @Option(name: .long, help: "Only keys with this prefix.")
  var prefix: String = ""

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let client = try console.connect()
      try client.send(StateWatchRequest(shard: shard, prefix: try form.bytes(prefix, "the prefix")))
      while let reply = try client.next(StateChangeReply.self, within: nil) {
        console.show(
          reply, text: StateScreen.text(reply, shown: form.shown),
          plain: StateScreen.plain(reply, shown: form.shown), verdict: form.shown(reply.key) + "\n", ends: false)
      }
      throw Fault(.noNode, ["socket": try console.socketPath()], evidence: ["the node closed the connection"])
    }
  }
}
