import Configuration
import Control
import KeyStore
import SecureChannel
import Wire

/// Creates a network with this machine as its first host.
struct Founding {
  /// `unsaved`: the file of a new key.
  typealias Key = (signer: OperatorSigner, unsaved: [UInt8]?)

  private static let roles: Roles = [.host, .bridge, .home, .door]

  let network: String
  let host: String
  let address: Endpoint?
  let days: Lifetime?

  /// The network file is written last: without it nothing is a member of anything.
  func make(with key: Key, _ keyring: Keyring, _ console: Console) throws(Fault) -> (Network, Certificate) {
    let (files, signer) = (keyring.files, key.signer)
    guard let secret = Network.newSecret(arena: keyring.arena, entropy: keyring.entropy),
      let made = Network(name: network, operators: [signer.key], secret: secret)
    else { throw Keyring.memoryFull }
    try PrivateFile.makeFolder(files.folder.keys)
    if let file = key.unsaved { try files.saveOperatorFile(file) }
    let identity = try keyring.identityOrNew()
    let request = CertificateDraft(
      key: identity.key, name: host, roles: Founding.roles, trustClass: 0,
      lifetime: try console.certificateLifetime(days))
    let certificate = try keyring.sign(request, of: made, by: signer, limited: days != nil, now: console.now)
    try files.save(address.map { [BootstrapPeer(host, $0, identity.key)] } ?? [])
    try files.save(certificate)
    try files.save(made, replacing: .never)
    return (made, certificate)
  }

  /// A new key, or that of an interrupted run. It writes nothing.
  static func key(passphraseFile: String?, command: String, _ keyring: Keyring, _ console: Console) throws(Fault) -> Key
  {
    let isNew: Bool = !keyring.files.hasOperatorKey
    return try Passphrase.with(file: passphraseFile, isNew: isNew, command: command, console) {
      passphrase throws(Fault) -> Key in
      guard isNew else { return (try keyring.openOperatorKey(at: nil, passphrase: passphrase), nil) }
      guard let signer = OperatorSigner(arena: keyring.arena, entropy: keyring.entropy) else {
        throw Keyring.memoryFull
      }
      let withdraw: () -> Void = MemoryShortage.volunteer()
      defer { withdraw() }
      let sealed = try Keyring.told(keyring.files.folder.operatorKey) { () throws(OperatorFileError) in
        try OperatorFile.seal(signer, passphrase: passphrase, arena: keyring.arena, entropy: keyring.entropy)
      }
      return (signer, sealed)
    }
  }
}
