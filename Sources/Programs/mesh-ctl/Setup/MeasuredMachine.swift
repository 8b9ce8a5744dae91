import Configuration
import Control
import HostSetup
import NodeRuntime
import RathenaTree

extension ThisMachine {
  /// As the node sees it, so within the limits of a container.
  static var measured: ThisMachine {
    let host = HostMeasurements()
    return ThisMachine(cores: max(1, Int(host.processors)), memoryBytes: host.memoryLimit ?? 0)
  }

  /// For this tree, once it has the extension.
  func shardCount(of root: String, _ settings: Settings) throws(Fault) -> Int {
    let program = try BuiltProgram(root + "/map-server")
    return shardCount(forks: settings.supervisor.usesTemplate && !program.preventsForks)
  }
}
