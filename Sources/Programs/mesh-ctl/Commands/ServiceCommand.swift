import ArgumentParser
import Control
import Glibc
import KeyStore

extension ServiceUnit.Companion: ExpressibleByArgument {}

struct ServiceCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "service", abstract: "Print a systemd unit that starts the node at boot.",
    discussion: """
        mesh-ctl service | sudo tee /etc/systemd/system/mesh-node.service
        sudo systemctl enable --now mesh-node
        mesh-ctl service --template | sudo tee /etc/systemd/system/mesh-node@.service

      The unit runs in the current folder, as that folder's owner.
      """)

  @OptionGroup var global: GlobalOptions

  @Option(name: .long, help: ArgumentHelp("User to run the node as (default: the folder's owner).", valueName: "name"))
  var user: String?

  @Flag(name: .long, help: "Print the template for further games, whose units are mesh-node@NAME.")
  var template: Bool = false

  /// The unit of the Debian package.
  @Flag(name: .long, help: .private)
  var packaged: Bool = false

  /// With `packaged`, in place of the node's unit.
  @Option(name: .long, help: .private)
  var companion: ServiceUnit.Companion?

  /// For the package's installation: enables the companions instead of printing a unit.
  @Flag(name: .long, help: .private)
  var afterUpgrade: Bool = false

  func validate() throws {
    guard !template || global.game == nil && global.config == nil else {
      throw ValidationError("--template takes no --game or --config.")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      if afterUpgrade {
        try UpgradeSteps(console).run()
        return .ok
      }
      func print(_ unit: String) { console.print(template ? unit.replacing("@%%i", with: "@%i") : unit) }
      if packaged {
        let folder = SystemInstallation.folder + (template ? "@%i" : "")
        let (user, programs): (String, String) = (SystemInstallation.user, SystemInstallation.programs)
        let game: String? = template ? "%i" : nil
        print(
          companion.map { ServiceUnit.text(of: $0, user: user, folder: folder, programs: programs, game: game) }
            ?? ServiceUnit.text(user: user, folder: folder, programs: programs, options: ["--dir", folder]))
        return .ok
      }
      let user = user ?? ServiceCommand.owner(of: ".")
      if user == "root" {
        console.say(
          "note: nothing here needs root; give the folder to a user of its own (chown -R), or say --user NAME")
      }
      let directory = template ? console.game.path + "@%i" : console.options.dir
      let options = [("--dir", directory), ("--config", global.config)].flatMap { option, value in
        value.map { [option, $0] } ?? []
      }
      print(
        ServiceUnit.text(
          user: user, folder: try PrivateFile.whole("."), programs: ProgramFolder.path, options: options))
      return .ok
    }
  }

  private static func owner(of path: String) -> String {
    var status = stat()
    guard stat(path, &status) == 0, let entry = getpwuid(status.st_uid) else { return "root" }
    return String(cString: entry.pointee.pw_name)
  }
}
