import Configuration
import Control
import Enrolment
import Glibc
import KeyStore
import MeshLab
import SecureChannel
import Testing
import Wire

/// An inviter with one invitation, without sockets.
private final class Scene: EnrolmentAuthority {
  let arena: SecretArena
  let entropy: SodiumEntropy
  let inviter: Identity
  let signer: OperatorSigner
  let token: InvitationToken
  var invitation: Invitation
  var admitted: [String] = []
  var failsToSave = false
  var members: [HostKey: MemberState] = [:]

  init(hosts: Int = 1) throws {
    (arena, entropy) = (try #require(SecretArena()), try #require(SodiumEntropy()))
    inviter = try #require(Identity(arena: arena, entropy: entropy))
    signer = try #require(OperatorSigner(arena: arena, entropy: entropy))
    token = InvitationToken(
      endpoint: Endpoint(ipv4: 0x7f00_0001, port: 7_002), inviterKey: inviter.key.exchange, secret: Array(1...32),
      network: NetworkID(rawValue: 9), networkName: "izlude", expiry: 1_000, profile: .wan)
    invitation = Scene.invitation(secret: token.secret, expiry: 1_000, hosts: hosts, signer: signer)
  }

  static func invitation(secret: [UInt8], expiry: UInt64, hosts: Int = 1, signer: OperatorSigner) -> Invitation {
    let terms = Invitation.Terms(
      roles: .host, trustClass: 1, contributor: 7, capacity: 3, lifetime: 60, isLimited: true)
    return Invitation(
      secret: secret, expiry: expiry, peer: Endpoint(ipv4: 0x7f00_0001, port: 7_000), terms: terms, hosts: hosts,
      signer: signer)
  }

  func host() throws -> Identity { try #require(Identity(arena: arena, entropy: entropy)) }

  func respond(to request: [UInt8], now: UInt64 = 999) -> [UInt8]? {
    EnrolmentResponder(identity: inviter, arena: arena, entropy: entropy).respond(to: request, for: self, now: now)
  }

  var invitations: [Invitation] { [invitation] }

  func member(with key: HostKey) -> (name: String, state: MemberState)? { members[key].map { ("prt", $0) } }

  func admit(_ request: AdmissionRequest, _ invitation: Invitation) -> String {
    admitted.append(request.name)
    return "welcome \(admitted.count)"
  }

  func save(_ used: Invitation) throws(Fault) {
    guard !failsToSave else { throw Fault(.cannotWrite, ["file": "store", "reason": "the disk is full"]) }
    invitation = used
  }

  func request(from host: Identity, with given: InvitationToken? = nil, lineOf other: Identity? = nil) throws
    -> (EnrolmentHandshake, [UInt8])
  {
    let token = given ?? token
    let handshake = try #require(
      EnrolmentHandshake(
        secret: token.secret, identity: host, inviterKey: token.inviterKey, arena: arena, entropy: entropy))
    let line = try AdmissionRequest.line(for: other ?? host, name: "prt-2")
    return (handshake, try #require(handshake.request(line, secret: token.secret)))
  }

  func enrol(_ host: Identity, with token: InvitationToken? = nil, lineOf other: Identity? = nil, now: UInt64 = 999)
    throws -> EnrolmentAnswer?
  {
    let (handshake, request) = try request(from: host, with: token, lineOf: other)
    return respond(to: request, now: now).flatMap(handshake.answer(inResponse:))
  }
}

struct EnrolmentTests {
  @Test func aTokenAdmitsOneHostWhichMayRepeat() throws {
    let scene = try Scene()
    let host = try scene.host()
    #expect(try scene.enrol(host) == .welcome("welcome 1"))
    #expect(try scene.enrol(scene.host()) == .used)
    scene.invitation = try Invitation(bytes: scene.invitation.bytes)
    #expect(try scene.enrol(host) == .welcome("welcome 1"))
    #expect(scene.admitted == ["prt-2"])
  }

  @Test func aTokenAdmitsAsManyHostsAsItSays() throws {
    let scene = try Scene(hosts: 3)
    let hosts = try (0..<3).map { _ in try scene.host() }
    for (index, host) in Array(hosts.enumerated()) + hosts.enumerated() {
      #expect(try scene.enrol(host) == .welcome("welcome \(index + 1)"))
      scene.invitation = try Invitation(bytes: scene.invitation.bytes)
    }
    #expect(try scene.enrol(scene.host()) == .used && scene.admitted.count == 3)
  }

  @Test(arguments: MemberState.allCases)
  func theKeysOfARunningOrRevokedHostGetNoCertificate(state: MemberState) throws {
    let scene = try Scene()
    let host = try scene.host()
    scene.members[host.key] = state
    let isAdmitted: Bool = try scene.enrol(host) == .welcome("welcome 1")
    #expect(isAdmitted == ![.alive, .revoked].contains(state))
    #expect(scene.admitted.isEmpty != isAdmitted && scene.invitation.isUsedUp == isAdmitted)
  }

  @Test func theInvitersClockDecidesExpiry() throws {
    let scene = try Scene()
    #expect(try scene.enrol(scene.host(), now: 1_000) == .expired)
    #expect(scene.admitted.isEmpty)
  }

  @Test func noWelcomeLeavesBeforeTheUseIsStored() throws {
    let scene = try Scene()
    scene.failsToSave = true
    guard case .refused(let reason)? = try scene.enrol(scene.host()) else { throw LabError("not refused") }
    #expect(reason.contains("the disk is full") && scene.invitation.redemptions.isEmpty)
  }

  @Test func aHostCannotEnrolAnotherHostsKeys() throws {
    let scene = try Scene()
    let answer = try scene.enrol(scene.host(), lineOf: scene.host())
    #expect(answer == .refused(reason: "the request does not prove the host's keys") && scene.admitted.isEmpty)
  }

  @Test func anotherSecretOrInviterGetsNoAnswer() throws {
    let scene = try Scene()
    var (otherSecret, otherInviter) = (scene.token, scene.token)
    otherSecret.secret[0] ^= 1
    otherInviter.inviterKey = try scene.host().key.exchange
    for token in [otherSecret, otherInviter] {
      #expect(scene.respond(to: try scene.request(from: scene.host(), with: token).1) == nil)
    }
  }

  @Test func aChangedOrShortenedRequestGetsNoAnswer() throws {
    let scene = try Scene()
    let request = try scene.request(from: scene.host()).1
    for index in request.indices {
      var changed = request
      changed[index] ^= 1
      #expect(scene.respond(to: changed) == nil && scene.respond(to: Array(request[..<index])) == nil, "\(index)")
    }
  }

  @Test func messagesShowNeitherTheHostNorTheWelcome() throws {
    let scene = try Scene()
    let host = try scene.host()
    let request = try scene.request(from: host).1
    let traffic = request + (try #require(scene.respond(to: request)))
    for text in [scene.token.secret, host.key.exchange, Array("mesh-request".utf8), Array("welcome".utf8)] {
      #expect(traffic.firstRange(of: text) == nil)
    }
  }

  @Test func aTokenSurvivesMailAndChat() throws {
    var token = try Scene().token
    // These bytes give runs of hyphens and underscores.
    token.secret = [0xfb, 0xef, 0xbe, 0xfb, 0xef, 0xbe] + [UInt8](repeating: 0xff, count: 26)
    let (text, start, end) = (token.text, token.text.prefix(60), token.text.dropFirst(60))
    let marks: [(String, String)] = [
      ("", ""), ("\"", "\""), ("'", "'."), ("`", "`"), ("```text\n", "\n```"), ("“", "”"), ("„", "“"), ("«", "»"),
      ("「", "」"), ("<", ">"), ("**", "**"), ("_", "_"), ("__", "__"), ("~~", "~~"), ("||", "||"), ("[code]", "[/code]"),
      ("<code>", "</code>"), ("\u{1b}[1m", "\u{1b}[0m"), ("\u{2066}", "\u{2069}"), ("token:", ": use it soon"),
      ("[12:03] Ann: ใช้อันนี้ ", " thanks\n-- \nAnn"), ("sudo mesh-ctl join ", " --name host2"),
      (#"{"address":"192.0.2.1:7002","token":""#, #"","schema":"mesh.invite/1"}"#),
      ("This invitation admits one host of class 0.\nOn the new host:  mesh-ctl join INVITATION\n", "\nann@host1:~$ "),
      ("The line that begins with `mesh-invite-1:` is ", ""), ("", "\n> " + text), ("", text),
    ]
    let breaks: [String] = [
      "\r\n  ", "\n> > ", "\\\n", "=\r\n", "\u{a0}", "\u{ad}", "\u{200b}", "\u{2060}", "\u{feff}",
    ]
    let rewritten: [String] = [
      text.replacing("_", with: "\\_"), text.replacing("-", with: "\u{2011}"), text.replacing("--", with: "—"),
      text.map(String.init).joined(separator: "\n"),
    ]
    for paste in marks.map({ $0 + text + $1 }) + breaks.map({ "\(start)\($0)\(end)" }) + rewritten {
      #expect((try? InvitationToken(text: paste)) == token, "\(paste)")
    }
  }

  @Test func anUnusablePasteNamesItsCause() throws {
    var token = try Scene().token
    let first = token.text
    token.secret.reverse()
    token.expiry += 1
    let causes: [(String, String)] = [
      ("\(first)\n\(token.text)", "more than one"), ("\(first.dropLast(9)) \(token.text)", "more than one"),
      ("Use “\(first.dropLast(9))” today", "characters are missing"),
      ("mesh-ctl join INVITATION", "no word that starts"),
      ("`\(first.replacing("-1:", with: "-2:"))`", "another version"),
      (first + String(repeating: " ", count: PastedText.limit), "too long"),
    ]
    for (paste, cause) in causes {
      let sentence = #expect(throws: Fault.self) { try InvitationToken(text: paste) }?.sentence
      #expect(sentence?.contains(cause) == true, "\(paste): \(sentence ?? "")")
    }
  }

  @Test func everyDamageToATokenIsNoticed() throws {
    let text = try Scene().token.text
    var damaged = [text + "A", "mesh-welcome-1:AAAA", String(repeating: "x", count: 5_000)]
    for index in text.indices {
      let (before, after) = (text[..<index], text[index...].dropFirst())
      damaged += [String(before), "\(before)\(after)", "\(before)\(text[index] == "A" ? "B" : "A")\(after)"]
    }
    for variant in damaged {
      #expect(#expect(throws: Fault.self) { try InvitationToken(text: variant) }?.code == "M220", "\(variant)")
    }
  }

  @Test func theStoreKeepsOnlyTheOperatorsValidInvitationsUpToItsLimit() throws {
    let (scene, scratch) = (try Scene(), try Lab.scratchFolder())
    defer { Lab.removeScratch(scratch) }
    func open(at now: UInt64) throws -> InvitationStore {
      try InvitationStore(NodeFolder(scratch), operators: [scene.signer.key], now: now)
    }
    func secret(_ number: Int) -> [UInt8] { [UInt8](repeating: UInt8(number), count: 32) }
    let store = try open(at: 0)
    try store.save(scene.invitation)
    try store.save(Scene.invitation(secret: secret(0), expiry: 1_000, signer: Scene().signer))
    for number in 2..<InvitationStore.limit {
      try store.save(Scene.invitation(secret: secret(number), expiry: 500, signer: scene.signer))
    }
    let extra = Scene.invitation(secret: secret(200), expiry: 500, signer: scene.signer)
    #expect(#expect(throws: Fault.self) { try store.save(extra) }?.code == "M227")
    #expect(try open(at: 500).invitations == [scene.invitation])
  }

  @Test func idleConnectionsDoNotKeepAHostOut() async throws {
    try await onOwnThread {
      let port = try Lab.freePorts(1)[0]
      let listener = try EnrolmentListener(on: Endpoint(ipv4: 0x7f00_0001, port: port))
      var address = sockaddr_in()
      (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), port.bigEndian)
      address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
      let sockets = (0...100).map { _ in socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0) }
      defer { for descriptor in sockets { close(descriptor) } }
      for descriptor in sockets {
        let result = withUnsafeBytes(of: address) {
          connect(descriptor, $0.bindMemory(to: sockaddr.self).baseAddress, socklen_t($0.count))
        }
        try #require(result == 0)
        listener.serve { _ in nil }
      }
      var received = [UInt8](repeating: 0, count: 8)
      for piece: [UInt8] in [[2], [0, 5], [6]] {
        write(sockets[100], piece, piece.count)
        listener.serve { $0.reversed() }
      }
      #expect(read(sockets[100], &received, 8) == 4 && received.prefix(4) == [2, 0, 6, 5])
      // Last, because another test's child process may keep this connection open beyond the time for a request.
      #expect(read(sockets[0], &received, 8) == 0, "the oldest connection is closed without a byte")
    }
  }
}
