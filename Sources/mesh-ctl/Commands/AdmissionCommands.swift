import ArgumentParser
import Configuration
import Control
import KeyStore
import SecureChannel
import Wire

struct InitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init", abstract: "Create this host's keys and print a request line for the operator.",
    discussion: """
        mesh-ctl init --name prt-2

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
      let data = try console.setup().folder.data
      if !keyring.files.hasIdentity, PrivateFile.exists(data) {
        console.say("note: \(data) belongs to the host whose keys were here before; remove it first:  rm -r \(data)")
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
      taken from the local node, or else from --peer and the bootstrap list. Read docs/manual/security.md before \
      admitting another person's machine.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var operatorOptions: OperatorOptions

  @Argument(help: ArgumentHelp("Request lines, as `mesh-ctl init` prints them.", valueName: "line"))
  var lines: [String]

  @Option(
    name: .customLong("class"),
    help: ArgumentHelp(
      "Trust class: 0 operator's machine, 1 vetted, 2 volunteer (owns no shards by default).", valueName: "0-2"))
  var trustClass: UInt8 = 1

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Roles: host, bridge, observer, home, door. (default: host,door in class 0, otherwise host)", valueName: "list"))
  var roles: RoleList?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Account id of the machine's owner; 0 is the operator. Replicas are spread across contributors.",
      valueName: "account"))
  var contributor: UInt32 = 0

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Restrict the host to up to 4 addresses: 192.0.2.7, 192.0.2.7:7000 or 192.0.2.0/24.", valueName: "address"))
  var address: [AddressRange] = []

  @Option(name: .long, help: ArgumentHelp("Maximum placement weight, 1 to 64; 0 means no cap.", valueName: "0-64"))
  var weightCap: UInt16 = 0

  @OptionGroup var admission: LifetimeOptions

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Address at which new hosts reach this host, overriding the node's own.", valueName: "address:port"))
  var peer: EndpointArgument?

  func validate() throws {
    guard trustClass <= Certificate.trustClassLimit else { throw ValidationError("--class is 0, 1 or 2.") }
    guard weightCap <= Certificate.capacityLimit else { throw ValidationError("--weight-cap is 0 to 64.") }
    guard address.count <= Certificate.addressLimit else { throw ValidationError("at most 4 --address.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let network = try keyring.files.network()
      // Everything that can be wrong with the lines is told before a passphrase is typed.
      var requests: [AdmissionRequest] = []
      for line in lines {
        requests.append(
          try Keyring.told(.requestDamaged) { () throws(AdmissionError) in try AdmissionRequest(line: line) })
      }
      try refuseTakenKeys(requests, keyring, console)
      warnOfTakenNames(requests, console)
      let peers = try WelcomePeers(console, keyring, given: peer?.endpoint).choose()
      let lifetime = try console.certificateLifetime(admission.days)
      let welcomes = try keyring.withOperator(operatorOptions, of: network, command: "admit", console) {
        signer throws(Fault) in
        var welcomes: [AdmitReply.Welcome] = []
        for request in requests {
          let certificate = try keyring.sign(
            draft(request, lifetime), of: network, by: signer, limited: admission.days != nil, now: console.now)
          let welcome = try Keyring.told(.welcomeDamaged) { () throws(AdmissionError) in
            try Welcome.line(certificate: certificate, network: network, peers: peers, signer: signer)
          }
          welcomes.append(
            AdmitReply.Welcome(
              host: certificate.shown, roles: certificate.roles.words, trustClass: Int(trustClass),
              contributor: contributor, certificateNotAfter: Timestamp(seconds: certificate.notAfter),
              welcome: welcome.line))
        }
        return welcomes
      }
      let reply = AdmitReply(network: network.shown, welcomes: welcomes)
      for welcome in welcomes {
        let time = Figures.coarse(welcome.certificateNotAfter.seconds(since: console.now))
        console.say(
          "\(welcome.host.shown) (\(welcome.host.id)) may join \(network.name) for \(time)"
            + (admission.days == nil ? ", renewed by this machine's node for a year" : "")
            + "; there:  mesh-ctl accept LINE"
        )
      }
      let text = welcomes.map { $0.welcome + "\n" }.joined()
      console.show(reply, text: text, plain: text, verdict: text)
      return .ok
    }
  }

  /// Whoever was let in with a key of another host would have its sessions, and take it along when he is expelled.
  private func refuseTakenKeys(_ requests: [AdmissionRequest], _ keyring: Keyring, _ console: Console) throws(Fault) {
    let certificates = try knownCertificates(keyring, console)
    var known = certificates.map(\.key)
    for request in requests {
      try Keyring.told(.requestDamaged) { () throws(AdmissionError) in try request.check(against: known) }
      known.append(request.key)
    }
  }

  /// Of all whom this machine has admitted and all whom its node knows, which forgets who is away for days. Where no
  /// node runs the former must do, because the first hosts are let in before it does; one that runs has to answer.
  private func knownCertificates(_ keyring: Keyring, _ console: Console) throws(Fault) -> [Certificate] {
    let own = try keyring.files.certificate()
    let admitted = try keyring.files.renewals.admitted() + [own]
    let client: ControlClient
    do throws(Fault) {
      client = try console.connect()
    } catch {
      guard error.code == ErrorCode.noNode.rawValue else { throw error }
      return admitted
    }
    let reply: CertificatesReply = try client.ask(.certificates(of: []))
    return admitted + reply.certificates.compactMap(\.parsed)
  }

  /// Names are for people; two hosts of one name are legal and confusing.
  private func warnOfTakenNames(_ requests: [AdmissionRequest], _ console: Console) {
    guard let client = try? console.connect(), let reply: MembersReply = try? client.ask(.members) else { return }
    for request in requests {
      let id = request.key.hostID.description
      let taken = reply.members.first { $0.name == request.name && $0.id != id && $0.state.isThere }
      guard let taken else { continue }
      console.say("note: another host is called \(request.name) already: \(taken.id) (\(taken.state.rawValue))")
    }
  }

  private func draft(_ request: AdmissionRequest, _ lifetime: UInt64) -> CertificateDraft {
    // A door can read and act for its players, so only the operator's machines get that role unasked.
    let roles = roles?.roles ?? (trustClass == 0 ? [.host, .door] : .host)
    var draft = CertificateDraft(
      key: request.key, name: request.name, roles: roles, trustClass: trustClass, lifetime: lifetime)
    draft.capacity = weightCap
    draft.contributor = contributor
    draft.addresses = address.map(\.address)
    return draft
  }
}

struct AcceptCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "accept", abstract: "Join a network with the operator's welcome line.",
    discussion: """
        mesh-ctl accept mesh-welcome1...

      Then start mesh-node. A later welcome line from the same network replaces the certificate.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("The welcome line that `mesh-ctl admit` printed.", valueName: "line"))
  var line: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let files = keyring.files
      let identity = try files.identity()
      let current = files.hasNetwork ? try files.network() : nil
      let welcome: Welcome
      do throws(AdmissionError) {
        welcome = try Welcome(
          line: line, identity: identity, current: current?.id, at: console.now.seconds, arena: keyring.arena)
      } catch {
        throw fault(error, identity, current)
      }
      // The network file comes last: until then this host is what it was before.
      try files.save(welcome.peers.map { BootstrapPeer($0.name, $0.endpoint, $0.key) })
      try files.save(welcome.certificate)
      try files.save(welcome.network, replacing: .always)
      let end = Timestamp(seconds: welcome.certificate.notAfter)
      let reply = AcceptReply(
        network: welcome.network.shown, host: welcome.certificate.shown, roles: welcome.certificate.roles.words,
        certificateNotAfter: end, peers: welcome.peers.map { "\($0.name ?? $0.key.hostID.description) \($0.endpoint)" })
      let verdict =
        "\(welcome.certificate.name) belongs to \(welcome.network.name) as \(reply.roles.joined(separator: ", ")), "
        + "for \(Figures.coarse(end.seconds(since: console.now)))\n"
      let next = (try? console.connect()) == nil ? "mesh-node" : "restart mesh-node: it runs with what it had before"
      console.show(
        reply, text: verdict + "next: \(next)          then: mesh-ctl status\n", plain: verdict, verdict: verdict)
      return .ok
    }
  }

  private func fault(_ error: AdmissionError, _ identity: Identity, _ current: Network?) -> Fault {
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

extension MemberState {
  fileprivate var isThere: Bool { self != .left && self != .revoked }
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
