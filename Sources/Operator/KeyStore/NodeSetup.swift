package import Configuration
package import Control
import Glibc
import SystemPackage

/// The configuration of a node and where its files are: the same rules for `mesh-node` and `mesh-ctl`
/// (docs/operate.md#the-nodes-folder).
package struct NodeSetup: Sendable {
  /// `nil` when the configuration has errors: then nobody knows where the files are.
  package let folder: NodeFolder?
  package let loaded: LoadedSettings
  /// The configuration's first file; `nil` when there is none.
  package let configuration: String?

  package static let configurationName = "p2p_athena.conf"
  /// Where rAthena keeps its configuration.
  package static let rathenaFolder = "conf"

  /// - Parameters:
  ///   - directory: `--dir`; data and keys are in it, whatever the configuration says.
  ///   - configuration: `--config`.
  ///   - options: `--set`, in order.
  ///   - environment: `MESH_DIR` counts like `--dir`.
  package static func load(
    directory: String?, configuration: String?, options: [String], environment: [String: String],
    surroundings: Surroundings = Surroundings()
  ) -> NodeSetup {
    let named = namedDirectory(directory, configuration: configuration, environment: environment)
    let file = configuration ?? standardConfiguration(in: named ?? NodeFolder.standard)
    // Before the other options, so that --set can still put one of them elsewhere.
    let placed = named.map { ["node.data_dir=\(quoted($0 + "/data"))", "node.keys_dir=\(quoted($0 + "/keys"))"] } ?? []
    let loaded = SettingsReader.load(
      file, options: placed + options, surroundings: surroundings, from: SystemFiles())
    let folder = loaded.settings.map { settings in
      NodeFolder(
        keys: settings.node.keysDirectory, data: settings.node.dataDirectory,
        controlSocket: settings.node.controlSocketPath)
    }
    return NodeSetup(folder: folder, loaded: loaded, configuration: file)
  }

  /// `--dir`, `MESH_DIR`, or the package's folder if the working folder has no node. `nil`: `NodeFolder.standard`.
  package static func namedDirectory(_ option: String?, configuration: String?, environment: [String: String])
    -> String?
  {
    if let named = option ?? environment["MESH_DIR"].flatMap({ $0.isEmpty ? nil : $0 }) { return named }
    guard SystemInstallation.isRunning, configuration == nil, !PrivateFile.exists(NodeFolder().keys),
      standardConfiguration(in: NodeFolder.standard) == nil
    else { return nil }
    return SystemInstallation.folder
  }

  private static func standardConfiguration(in directory: String) -> String? {
    // The common file may name the first game's tree, ports and socket.
    let folders = [directory] + (GameFolder(directory).name == nil ? [rathenaFolder] : [])
    return folders.map { "\($0)/\(configurationName)" }.first(where: PrivateFile.exists)
  }

  /// The words with which another of the mesh's programs finds the same settings.
  package static func options(directory: String?, configuration: String?, _ assignments: [String]) -> [String] {
    let values: [(String, String?)] = [("dir", directory), ("config", configuration)] + assignments.map { ("set", $0) }
    return values.compactMap { name, value in value.map { "--\(name)=\($0)" } }
  }

  package static func quoted(_ text: String) -> String {
    "\"" + text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") + "\""
  }

  /// Settings and places, or one fault with all errors of the configuration.
  package func get() throws(Fault) -> (settings: Settings, folder: NodeFolder) {
    guard let settings = loaded.settings, let folder else {
      let lines = loaded.messages.errors.flatMap {
        $0.description.split(separator: "\n", omittingEmptySubsequences: false)
      }
      var fault = Fault(
        .configurationBroken, ["errors": Plural.of(loaded.messages.errorCount, "error")],
        evidence: lines.map(String.init))
      if let configuration { fault.help = "mesh-ctl config check \(configuration)" }
      throw fault
    }
    return (settings, folder)
  }
}

/// Configuration files of this machine.
package struct SystemFiles: FileSource {
  package init() {}

  package var user: UInt32 { geteuid() }

  package func read(_ path: String, limit: Int) -> FileReading {
    do {
      // Opening a pipe must not wait for somebody at its other end.
      return try FileDescriptor.reading(path, .nonBlocking) { file in
        let status = try file.stat().rawValue
        let facts = FileFacts(
          device: UInt64(status.st_dev), inode: UInt64(status.st_ino), owner: status.st_uid,
          mode: status.st_mode & 0o7777, isRegular: status.st_mode & S_IFMT == S_IFREG)
        // What is not regular is refused by its facts; nothing is read from a pipe or a folder.
        return .found(facts, bytes: facts.isRegular ? try file.content(upTo: limit + 1, expecting: status.st_size) : [])
      }
    } catch Errno.noSuchFileOrDirectory, Errno.notDirectory {
      return .missing
    } catch {
      return .failed(reason: "\(error)")
    }
  }
}
