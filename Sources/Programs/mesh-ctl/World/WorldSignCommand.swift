import ArgumentParser
import Configuration
import Control
import KeyStore
import RathenaTree
import SecureChannel
import Wire
import WorldData

struct WorldSignCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "sign", abstract: "Sign a world with the operator's key.",
    discussion: """
        mesh-ctl world sign izlude-4.world
        mesh-ctl world sign izlude-4.world --activate-at 2027-01-31T04:00:00Z

      Signing an already signed file makes it the next version. Use this to return to an older world.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var operatorOptions: OperatorOptions

  @Argument(help: ArgumentHelp("A file that `world build` wrote.", valueName: "file"))
  var file: String

  @Option(name: .long, help: ArgumentHelp("When hosts make it active (default: at once).", valueName: "time"))
  var activateAt: Moment?

  @Option(
    name: .long, help: ArgumentHelp("The version to sign it as (default: as it is, or the next one).", valueName: "n"))
  var number: UInt64?

  @Option(name: [.short, .long], help: ArgumentHelp("The output file (default: the same file).", valueName: "file"))
  var output: String?

  func validate() throws {
    guard number != 0 else { throw ValidationError("--number begins with 1.") }
    if case .ago = activateAt { throw ValidationError("--activate-at is a time such as 2027-01-31T04:00:00Z.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let network = try keyring.files.network()
      let unsigned = try WorldFile(file)
      guard unsigned.world.network == network.id else {
        throw Fault(
          .worldFile,
          ["file": file, "reason": "it is of the mesh \(unsigned.world.network), here is \(network.name)"], at: file)
      }
      var world = unsigned.world
      let wasSigned = unsigned.bundle.document.isSigned
      world.version = number ?? (wasSigned ? world.version &+ 1 : world.version)
      world.notBefore = activateAt?.timestamp(now: console.now).seconds ?? console.now.seconds
      world.expiry = Expiry.never
      let document = try keyring.withOperator(operatorOptions, of: network, command: "world sign", console) {
        signer throws(Fault) in
        do throws(World.Flaw) {
          return try signer.sign(world)
        } catch {
          throw Fault(.worldInput, ["reason": error.cause])
        }
      }
      guard let bundle = WorldBundle(document, objects: unsigned.bundle.objects) else {
        preconditionFailure("the maps are the same")
      }
      let path = output ?? file
      let bytes = bundle.bytes
      try WorldFile.write(bytes, to: path)
      if wasSigned {
        console.say("note: it was signed as version \(unsigned.world.version); it is version \(world.version) now")
      }
      console.say("next: mesh-ctl world publish \(path)")
      let sentence = "version \(world.version) signed; active from \(Timestamp(seconds: world.notBefore))\n"
      console.show(
        WorldFile(bundle, path: path, size: bytes.count).reply(isSigned: true), text: sentence + path + "\n",
        plain: "\(world.version)\t\(path)\n", verdict: path + "\n")
      return .ok
    }
  }
}

struct WorldVerifyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "verify",
    abstract: "Check a world file: cells, signature, time, and the rAthena tree of this machine.",
    discussion: """
        mesh-ctl world verify izlude-4.world
        mesh-ctl world verify izlude-4.world --rathena /srv/rathena

      Needs no node. Exit code 4 when a check fails, 65 when the file is damaged.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("A world file.", valueName: "file"))
  var file: String

  @Option(name: .long, help: ArgumentHelp("Compare this tree with that of the world.", valueName: "folder"))
  var rathena: String?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let network = try Keyring(console).files.network()
      let world = try WorldFile(file)
      let document = world.bundle.document
      guard document.world.network == network.id else {
        throw Fault(
          .worldFile,
          ["file": file, "reason": "it is of the mesh \(document.world.network), here is \(network.name)"], at: file)
      }
      guard document.isValid(network.worldVerification) else {
        throw Fault(
          .worldUntrusted, ["version": "\(document.world.version)", "network": network.name], at: file)
      }
      if let rathena { try compareTree(rathena, document.world, console) }
      var text = "version \(document.world.version) of \(network.name): the cells of "
      text += "\(Plural.of(document.world.maps.count, "map")) are whole, the operator's signature is right"
      let start = Timestamp(seconds: document.world.notBefore)
      if start > console.now { text += "; it begins on \(start)" }
      if rathena != nil { text += "; the rAthena tree is the same" }
      console.show(world.reply(isSigned: true), text: text + "\n", plain: text + "\n", verdict: text + "\n")
      return .ok
    }
  }

  private func compareTree(_ root: String, _ world: World, _ console: Console) throws(Fault) {
    guard let wanted = world.tree else {
      throw Fault(.worldTree, ["reason": "the world was built without --rathena and names no tree"], at: file)
    }
    console.showIfSlow("comparing the tree")
    var tree = try WorldTree(reading: root, interConfiguration: console.setup().settings.supervisor.interConfiguration)
    if wanted.profile != nil { tree.profile = try console.measureBuild(of: root)?.profile }
    let differences = tree.mismatches(with: wanted, limit: 10)
    guard let first = differences.first else { return }
    throw Fault(
      .worldTree, ["reason": first.sentence], at: "\(root)/\(first.path)", evidence: differences.map(\.sentence))
  }
}
