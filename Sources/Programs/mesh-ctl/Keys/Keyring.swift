import Control
import Glibc
import KeyStore
import NodeRuntime
import SecureChannel
import Wire

/// What every command that touches keys needs: locked memory, chance, files, and the operator's signature.
struct Keyring {
  let files: KeyFiles
  let arena: SecretArena
  let entropy: SodiumEntropy
  let console: Console

  init(_ console: Console) throws(Fault) {
    // A crash must not write keys to a core file. The hard limit stays, for the map-servers of a node that we start.
    var none = rlimit(rlim_cur: 0, rlim_max: 0)
    getrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &none)
    none.rlim_cur = 0
    setrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &none)
    guard let entropy = SodiumEntropy(), let arena = SecretArena() else {
      throw Fault(.cannotRead, ["file": "/dev/urandom", "reason": "no random numbers or no memory for secrets"])
    }
    self.console = console
    self.arena = arena
    self.entropy = entropy
    files = KeyFiles(try console.setup().folder, arena: arena)
    if !arena.isLocked {
      console.say("note: keys of this command may reach the swap: " + SecretArena.lockRefusal)
    }
  }

  /// New keys for this host, or the ones that it has.
  func identityOrNew() throws(Fault) -> Identity {
    if files.hasIdentity { return try files.identity() }
    guard let identity = Identity(arena: arena, entropy: entropy) else { throw Keyring.memoryFull }
    try files.save(identity)
    return identity
  }

  /// A clone has the keys of a host that may be running, so whatever is signed for them would change that host.
  func refuseCopy() throws(Fault) {
    if files.hasIdentity { try StorePlace.refuseCopy(files.folder.data, of: files.identity().hostID) }
  }

  static var memoryFull: Fault {
    Fault(.cannotRead, ["file": "memory for secrets", "reason": "it is full"])
  }

  /// Not 0, as certificates demand.
  func serial() -> UInt64 { max(1, entropy.u64()) }

  /// Opens the operator's key for one call.
  func withOperator<Value>(
    _ options: OperatorOptions, of network: Network, command: String, _ console: Console,
    _ body: (OperatorSigner) throws(Fault) -> Value
  ) throws(Fault) -> Value {
    // Another network's key is told before anybody types a passphrase.
    try requireOperatorKey(options, of: network)
    return try Passphrase.with(file: options.passphraseFile, isNew: false, command: command, console) {
      passphrase throws(Fault) in
      let signer: OperatorSigner = try openOperatorKey(at: options.operatorKey, passphrase: passphrase)
      replaceExpiringCertificates(of: network, by: signer)
      return try body(signer)
    }
  }

  func requireOperatorKey(_ options: OperatorOptions, of network: Network) throws(Fault) {
    try requireOperatorKey(at: options.operatorKey ?? files.folder.operatorKey, of: network)
  }

  func requireOperatorKey(at path: String, of network: Network) throws(Fault) {
    let key = try withOperatorFile(at: path) { file throws(Fault) in
      try Keyring.told(path) { () throws(OperatorFileError) in try OperatorFile.publicKey(of: file) }
    }
    guard network.operators.contains(key) else {
      throw Fault(.wrongOperator, ["file": path, "network": network.name], at: path)
    }
  }

  func openOperatorKey(at given: String?, passphrase: UnsafeRawBufferPointer) throws(Fault) -> OperatorSigner {
    let path = given ?? files.folder.operatorKey
    // The passphrase is hashed in 256 MiB.
    let withdraw: () -> Void = MemoryShortage.volunteer()
    defer { withdraw() }
    return try withOperatorFile(at: path) { file throws(Fault) in
      try Keyring.told(path) { () throws(OperatorFileError) in
        try OperatorFile.open(file, passphrase: passphrase, arena: arena)
      }
    }
  }

  /// Under sudo, a withdrawn key's file is root's.
  private func withOperatorFile<Value>(at path: String, _ body: (UnsafeRawBufferPointer) throws(Fault) -> Value)
    throws(Fault) -> Value
  {
    guard let value = try Passphrase.read(path, limit: OperatorFile.size, body) else {
      throw Fault(.noOperatorKey, ["directory": path])
    }
    return value
  }

  /// Signs what the operator says of a host from now on. Unless its time is `limited`, a class 0 host gets a certificate
  /// without an end, and any other gets certificates for a year, which the nodes deliver as they fall due.
  func sign(
    _ draft: CertificateDraft, of network: Network, by signer: OperatorSigner, limited: Bool, now: Timestamp,
    into renewals: PreparedRenewals? = nil
  ) throws(Fault) -> Certificate {
    var draft: CertificateDraft = draft
    if !limited, draft.trustClass == 0 { draft.lifetime = nil }
    let certificate = try draft.certificate(of: network, by: signer, self, from: now.seconds)
    var ahead: [Certificate] = limited ? [] : [certificate]
    if !limited, let lifetime = draft.lifetime {
      let next = CertificateDraft(renewing: certificate, lifetime: lifetime)
      for start in PreparedRenewals.starts(after: now.seconds, lifetime: lifetime) {
        ahead.append(try next.certificate(of: network, by: signer, self, from: start))
      }
    }
    try (renewals ?? files.renewals).save(ahead, of: certificate.hostID)
    return certificate
  }

  static func told<Value>(_ path: String, _ body: () throws(OperatorFileError) -> Value) throws(Fault) -> Value {
    do throws(OperatorFileError) {
      return try body()
    } catch {
      switch error {
      case .wrongPassphrase: throw Fault(.passphraseWrong, ["file": path], at: path)
      case .emptyPassphrase: throw Fault(.passphraseUnfit, ["reason": "is empty"])
      case .notAnOperatorKey, .damaged: throw Fault(.fileDamaged, ["file": path, "reason": error.cause], at: path)
      case .noMemory, .noSecretMemory: throw Fault(.cannotRead, ["file": path, "reason": error.cause], at: path)
      }
    }
  }

  /// A certificate of this network's operator for these keys, or why it does not hold.
  static func verify(
    _ certificate: Certificate, of network: Network, at now: Timestamp
  ) throws(CertificateRefusal) -> Certificate {
    let verifier = CertificateVerifier(network: network.id, operators: network.operators)
    let result = certificate.bytes.withUnsafeBytes { bytes in
      Result { () throws(CertificateRefusal) in try verifier.verify(bytes, at: now.seconds) { _ in false } }
    }
    return try result.get()
  }
}

extension Network {
  var shown: NetworkName { NetworkName(name: name, id: id.description) }
}

extension Roles {
  /// In the order of their bits.
  var words: [String] { Roles.names.filter { contains($0.role) }.map(\.name) }
}
