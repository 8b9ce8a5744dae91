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

  /// A wrapper script gets one shard, because nothing shows whether several copies of it can run.
  func shardCount(of root: String, _ settings: Settings) throws(Fault) -> Int {
    let program = try BuiltProgram(root + "/map-server")
    return program.isWrapper ? 1 : shardCount(forks: settings.supervisor.usesTemplate && !program.preventsForks)
  }
}
