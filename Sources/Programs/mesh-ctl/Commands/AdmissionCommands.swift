import ArgumentParser
import Configuration
import Control
import Enrolment
import KeyStore
import SecureChannel
import Wire

struct InitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init", abstract: "Create this host's keys and print a request line for the operator.",
    discussion: """
        mesh-ctl init --name host2

      Running it again prints the same line. The line contains no secret.
      """)

  @OptionGroup var global: GlobalOptions

  @Option(
    name: .long, help: ArgumentHelp("The name of this host: 1 to 31 characters of a-z, 0-9 and `-`.", valueName: "host")
  )
  var name: NameArgument

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      try keyring.refuseCopy()
      let data = try console.setup().folder.data
      if !keyring.files.hasIdentity, PrivateFile.exists(data) {
        console.say("note: \(data) belongs to the host whose keys were here before; move it away first")
      }
      let identity = try keyring.identityOrNew()
      let line = try Keyring.told(.requestDamaged) { () throws(AdmissionError) in
        try AdmissionRequest.line(for: identity, name: name.text)
      }
      let reply = InitReply(
        host: HostName(id: identity.hostID.description, name: name.text), key: identity.key.description, request: line)
      console.say(
        """
        This host is \(name.text), host id \(identity.hostID). Give this line to the operator, who answers with the
        welcome line of mesh-ctl admit; then, here:  mesh-ctl accept LINE
        """)
      console.show(reply, text: line + "\n", plain: line + "\n", verdict: line + "\n")
      return .ok
    }
  }
}

struct AdmitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "admit", abstract: "Admit hosts: print a welcome line for each request line.",
    discussion: """
        mesh-ctl admit mesh-request1...
        mesh-ctl admit LINE --class 2 --contributor 2000113 --days 30

      Needs the operator key. Only the requesting host can read its welcome line. The line names up to three peers, \
      taken from the local node, or else from --peer and the bootstrap list. Read docs/volunteers.md before \
      admitting another person's machine.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var operatorOptions: OperatorOptions

  @Argument(help: ArgumentHelp("Request lines, as `mesh-ctl init` prints them.", valueName: "line"))
  var lines: [String]

  @OptionGroup var admission: AdmissionOptions

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Restrict the host to up to 4 addresses: 192.0.2.7, 192.0.2.7:7000 or 192.0.2.0/24.", valueName: "address"))
  var address: [AddressRange] = []

  func validate() throws {
    guard address.count <= Certificate.addressLimit else { throw ValidationError("at most 4 --address.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let network = try keyring.files.network()
      // Everything that can be wrong with the lines is told before a passphrase is typed.
      var requests: [AdmissionRequest] = []
      for text in lines {
        let line = try PastedLine.request.find(in: text) { line throws(AdmissionError) in
          _ = try AdmissionRequest(line: line)
        }
        requests.append(
          try Keyring.told(.requestDamaged) { () throws(AdmissionError) in try AdmissionRequest(line: line) })
      }
      let desk = AdmissionDesk(keyring: keyring, network: network, console: console)
      try desk.refuseTakenKeys(requests)
      for request in requests {
        try desk.refuseClone(request)
        // Names are for people; two hosts of one name are legal and confusing.
        guard let taken = desk.namesake(of: request) else { continue }
        console.say("note: another host is called \(request.name) already: \(taken.id) (\(taken.state.rawValue))")
      }
      let peers = try WelcomePeers(console, keyring, given: admission.peer?.endpoint).choose()
      let terms = try admission.terms(for: requests.map(\.key.hostID), console)
      let welcomes = try keyring.withOperator(operatorOptions, of: network, command: "admit", console) {
        signer throws(Fault) in
        var welcomes: [AdmitReply.Welcome] = []
        for request in requests {
          var terms = terms
          terms.contributor = admission.contributor(of: request.key.hostID)
          let (certificate, line) = try desk.admit(
            request, terms: terms, addresses: address.map(\.address), peers: peers, signer: signer)
          welcomes.append(
            AdmitReply.Welcome(
              host: certificate.shown, roles: certificate.roles.words, trustClass: Int(terms.trustClass),
              contributor: terms.contributor, certificateNotAfter: Timestamp(seconds: certificate.notAfter),
              welcome: line))
        }
        return welcomes
      }
      let reply = AdmitReply(network: network.shown, welcomes: welcomes)
      for welcome in welcomes {
        let end: Timestamp = welcome.certificateNotAfter
        console.say(
          "\(welcome.host.shown) (\(welcome.host.id)) may join \(network.name) \(end.term(from: console.now))"
            + (terms.isLimited || end == .never ? "" : ", renewed by your nodes for a year")
            + "; there:  mesh-ctl accept LINE"
        )
      }
      let text = welcomes.map { $0.welcome + "\n" }.joined()
      console.show(reply, text: text, plain: text, verdict: text)
      return .ok
    }
  }
}

struct AcceptCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "accept", abstract: "Join a mesh with the operator's welcome line.",
    discussion: """
        mesh-ctl accept mesh-welcome1...

      Then start mesh-node. A later welcome line from the same mesh replaces the certificate.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("The welcome line that `mesh-ctl admit` printed.", valueName: "line"))
  var line: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let welcome = try AcceptCommand.accept(line, Keyring(console), console)
      let end = Timestamp(seconds: welcome.certificate.notAfter)
      let reply = AcceptReply(
        network: welcome.network.shown, host: welcome.certificate.shown, roles: welcome.certificate.roles.words,
        certificateNotAfter: end, peers: welcome.peers.map { "\($0.name ?? $0.key.hostID.description) \($0.endpoint)" })
      let verdict =
        "\(welcome.certificate.name) belongs to \(welcome.network.name) as \(reply.roles.joined(separator: ", ")), "
        + "\(end.term(from: console.now))\n"
      let start: String = console.advice.startCommand
      let next = (try? console.connect()) == nil ? start : "restart mesh-node: it runs with what it had before"
      console.show(
        reply, text: verdict + "next: \(next)          then: mesh-ctl status\n", plain: verdict, verdict: verdict)
      return .ok
    }
  }

  /// Checks a welcome line and stores what it contains.
  static func accept(_ text: String, expecting network: NetworkID? = nil, _ keyring: Keyring, _ console: Console)
    throws(Fault) -> Welcome
  {
    let files = keyring.files
    let identity = try files.identity()
    let current = files.hasNetwork ? try files.network() : nil
    func read(_ line: String) throws(AdmissionError) -> Welcome {
      try Welcome(
        line: line, identity: identity, current: current?.id ?? network, at: console.now.seconds, arena: keyring.arena)
    }
    let line = try PastedLine.welcome.find(in: text) { line throws(AdmissionError) in _ = try read(line) }
    let welcome: Welcome
    do throws(AdmissionError) {
      welcome = try read(line)
    } catch {
      throw fault(error, identity, current)
    }
    // Its shards and votes would be newer than the restored game.
    if current?.secret.equals(welcome.network.secret) == false, files.folder.hasStore {
      throw Fault(
        .setupBlocked, ["reason": "the game was restored, and this host has later data", "command": "join"],
        notes: ["Stop this host's node, move \(files.folder.data) away, and repeat the command."])
    }
    // The network file comes last: until then this host is what it was before.
    try files.save(welcome.peers.map { BootstrapPeer($0.name, $0.endpoint, $0.key) })
    try files.save(welcome.certificate)
    try files.save(welcome.network, replacing: .always)
    return welcome
  }

  private static func fault(_ error: AdmissionError, _ identity: Identity, _ current: Network?) -> Fault {
    switch error {
    case .otherHost(let host):
      Fault(.welcomeForAnother, ["theirs": "host \(host)", "ours": "host \(identity.hostID)"])
    case .otherNetwork(let name):
      Fault(.otherNetworkHere, ["ours": current?.name ?? "?", "theirs": name], notes: ["Nothing was changed."])
    default: Fault(.welcomeDamaged, ["reason": error.cause], notes: ["Nothing was changed."])
    }
  }
}

struct KeyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "key", abstract: "Print this host's public key for use in a bootstrap list.",
    discussion: "  mesh-ctl key")

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let identity = try keyring.files.identity()
      let name = keyring.files.hasNetwork ? try keyring.files.certificate().name : nil
      let reply = KeyReply(
        host: HostName(id: identity.hostID.description, name: name), key: identity.key.description)
      console.show(reply, text: reply.key + "\n", plain: reply.key + "\n", verdict: reply.key + "\n")
      return .ok
    }
  }
}

extension Keyring {
  static func told<Value>(_ code: ErrorCode, _ body: () throws(AdmissionError) -> Value) throws(Fault) -> Value {
    do throws(AdmissionError) {
      return try body()
    } catch {
      throw Fault(code, ["reason": error.cause])
    }
  }
}
