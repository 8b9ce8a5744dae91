import ArgumentParser
import Control
import Glibc
import KeyStore

struct ServiceCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "service", abstract: "Print a systemd unit that starts the node at boot.",
    discussion: """
        mesh-ctl service | sudo tee /etc/systemd/system/mesh-node.service
        sudo systemctl enable --now mesh-node

      The unit runs in the current folder, as that folder's owner.
      """)

  @OptionGroup var global: GlobalOptions

  @Option(name: .long, help: ArgumentHelp("User to run the node as (default: the folder's owner).", valueName: "name"))
  var user: String?

  /// The unit of the Debian package.
  @Flag(name: .long, help: .private)
  var packaged: Bool = false

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      if packaged {
        let folder = SystemInstallation.folder
        console.print(
          ServiceUnit.text(
            user: SystemInstallation.user, folder: folder, programs: SystemInstallation.programs,
            options: ["--dir", folder]))
        return .ok
      }
      let user = user ?? ServiceCommand.owner(of: ".")
      if user == "root" {
        console.say(
          "note: nothing here needs root; give the folder to a user of its own (chown -R), or say --user NAME")
      }
      let options = [("--dir", global.dir), ("--config", global.config)].flatMap { option, value in
        value.map { [option, $0] } ?? []
      }
      console.print(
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
