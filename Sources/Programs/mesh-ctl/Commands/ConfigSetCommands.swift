import ArgumentParser
import Configuration
import Control
import KeyStore

struct ConfigSetCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "set", abstract: "Change a setting on all hosts.",
    discussion: """
        mesh-ctl config set firewall.hourly_zeny 50000000
        mesh-ctl config set clients.allow '["127.0.0.1", "192.0.2.0/24"]'

      The value replaces the one in each host's own file. A host that is away gets it when it returns. Settings of one \
      machine, such as addresses and folders, stay in its own file. A value that clashes with another setting on any \
      host is refused.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("The name of a setting; `p2p_settings.` may be left out.", valueName: "setting"))
  var name: String

  @Argument(help: "As it would stand in the file.")
  var value: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let setting: Setting = try console.sharedSetting(name, command: "config set")
      return try console.change(setting, to: canonicalValue(of: setting))
    }
  }

  private func canonicalValue(of setting: Setting) throws(Fault) -> String {
    do {
      return try setting.canonicalText(of: value)
    } catch {
      var fault = Fault(
        .configurationBroken, ["errors": "1 error"], evidence: error.description.split(separator: "\n").map(String.init)
      )
      fault.help = "mesh-ctl config explain \(setting.path)"
      throw fault
    }
  }
}

struct ConfigUnsetCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "unset", abstract: "Undo `config set`, so that each host's own file counts again.",
    discussion: "  mesh-ctl config unset firewall.hourly_zeny")

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("The name of a setting; `p2p_settings.` may be left out.", valueName: "setting"))
  var name: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      try console.change(console.sharedSetting(name, command: "config unset"), to: nil)
    }
  }
}

extension Console {
  fileprivate func sharedSetting(_ name: String, command: String) throws(Fault) -> Setting {
    guard let setting = Schema.setting(name) else {
      throw Fault(.unknownTopic, ["topic": name.printable(limit: 60)], notes: [Reports.unknownSubject(name)])
    }
    guard setting.isShared else {
      let file: String = try setup().configuration ?? NodeSetup.configurationName
      let reason: String = "concerns only one machine, so it belongs in \(file)"
      throw Fault(.badOption, ["option": setting.path, "reason": reason, "command": command])
    }
    return setting
  }

  fileprivate func change(_ setting: Setting, to value: String?) throws(Fault) -> Control.ExitCode {
    let reply: ReloadReply = try connect().ask(SetSettingRequest(name: setting.path, value: value))
    for warning in reply.warnings { say("warning: \(warning.printable())") }
    let moment: String =
      switch setting.change {
      case .live: "now"
      case .restart: "on each host after the next restart of its node"
      case .world where setting.name == "shards": "with the next `mesh-ctl world build`, but not in a deploy"
      case .world: "with the next `mesh-ctl deploy`"
      }
    let limit: String = reply.warnings.isEmpty ? "" : ", except as the warnings say"
    let text: String =
      "\(setting.path): \(value ?? "each host's own value") applies \(moment)\(limit)".printable() + "\n"
    show(reply, text: text, plain: reply.plain, verdict: text)
    return .ok
  }
}
