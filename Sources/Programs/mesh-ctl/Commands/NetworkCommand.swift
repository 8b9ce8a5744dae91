import ArgumentParser
import Configuration
import Control
import KeyStore
import SecureChannel
import Wire

struct NetworkCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "network", abstract: "Create a mesh by hand, without `setup`.",
    subcommands: [NetworkCreateCommand.self])
}

struct NetworkCreateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a mesh with this machine as its first host.",
    discussion: """
        mesh-ctl network create izlude
        mesh-ctl network create izlude --name home --passphrase-file secret.txt

      Creates the passphrase-protected operator key, the mesh's secret, and this host's keys and certificate with \
      the roles host, bridge, home and door. Never overwrites keys.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("1 to 31 characters of a-z, 0-9 and `-`.", valueName: "network"))
  var network: NameArgument

  @Option(name: .long, help: ArgumentHelp("The name of this host.", valueName: "host"))
  var name = NameArgument("home")

  @Option(
    name: .long, help: ArgumentHelp("Where other hosts reach this one, for welcome lines.", valueName: "address:port"))
  var address: EndpointArgument?

  @OptionGroup var admission: LifetimeOptions

  @Option(
    name: .long, help: ArgumentHelp("A file (mode 0600) whose first line is the new passphrase.", valueName: "file"))
  var passphraseFile: String?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let files = keyring.files
      guard !files.hasNetwork, !files.hasOperatorKey else {
        throw Fault(
          .networkExists, ["directory": files.folder.keys, "what": files.hasNetwork ? "a mesh" : "an operator"])
      }
      let founding = Founding(network: self.network.text, host: name.text, address: address?.endpoint, days: admission.days)
      let key = try Founding.key(passphraseFile: passphraseFile, command: "network create", keyring, console)
      let (network, certificate) = try founding.make(with: key, keyring, console)
      let reply = NetworkReply(
        network: network.shown, host: certificate.shown, roles: certificate.roles.words,
        certificateNotAfter: Timestamp(seconds: certificate.notAfter), operatorKey: files.folder.operatorKey,
        keys: files.folder.keys)
      console.show(reply, text: text(reply, console), plain: reply.plain, verdict: "made the mesh \(network.name)\n")
      return .ok
    }
  }

  private func text(_ reply: NetworkReply, _ console: Console) -> String {
    """
    made the mesh \(reply.network.name) with its first host \(reply.host.shown)

      \(reply.operatorKey)   the operator's key; keep a copy offline: without it nobody is admitted
      \(reply.keys)            keys of this host, the mesh's secret, certificate (good \
    \(reply.certificateNotAfter.term(from: console.now)))

    next: mesh-node          then, for each new host, mesh-ctl admit with the line that its mesh-ctl init printed

    """
  }
}
