import Configuration
import Control
import KeyStore
import SecureChannel
import Wire

/// Creates a network with this machine as its first host.
struct Founding {
  private static let roles: Roles = [.host, .bridge, .home, .door]

  let network: String
  let host: String
  let address: Endpoint?
  let days: Lifetime?

  func make(_ passphrase: UnsafeRawBufferPointer, _ keyring: Keyring, _ console: Console) throws(Fault)
    -> (Network, Certificate, OperatorSigner)
  {
    try make(with: operatorKey(passphrase, keyring), keyring, console)
  }

  /// The network file is written last: without it nothing is a member of anything.
  func make(with signer: OperatorSigner, _ keyring: Keyring, _ console: Console) throws(Fault)
    -> (Network, Certificate, OperatorSigner)
  {
    let files = keyring.files
    guard let secret = Network.newSecret(arena: keyring.arena, entropy: keyring.entropy),
      let made = Network(name: network, operators: [signer.key], secret: secret)
    else { throw Keyring.memoryFull }
    let identity = try keyring.identityOrNew()
    let request = CertificateDraft(
      key: identity.key, name: host, roles: Founding.roles, trustClass: 0,
      lifetime: try console.certificateLifetime(days))
    let certificate = try keyring.sign(request, of: made, by: signer, limited: days != nil, now: console.now)
    try files.save(address.map { [BootstrapPeer(host, $0, identity.key)] } ?? [])
    try files.save(certificate)
    try files.save(made, replacing: .never)
    return (made, certificate, signer)
  }

  /// A new key, or that of an interrupted run.
  private func operatorKey(_ passphrase: UnsafeRawBufferPointer, _ keyring: Keyring) throws(Fault) -> OperatorSigner {
    if keyring.files.hasOperatorKey { return try keyring.openOperatorKey(at: nil, passphrase: passphrase) }
    guard let signer = OperatorSigner(arena: keyring.arena, entropy: keyring.entropy) else { throw Keyring.memoryFull }
    let sealed = try Keyring.told(keyring.files.folder.operatorKey) { () throws(OperatorFileError) in
      try OperatorFile.seal(signer, passphrase: passphrase, arena: keyring.arena, entropy: keyring.entropy)
    }
    try PrivateFile.makeFolder(keyring.files.folder.keys)
    try keyring.files.saveOperatorFile(sealed)
    return signer
  }
}
