import Configuration
import Control
import EventLoop
import Glibc
import KeyStore
import MeshLab
import MeshNode
import Testing

/// A home folder with a node's files and a tree whose map-server reports which of its attempts succeed.
final class SandboxBench {
  static let launcher: String = ProgramFolder.path + "/mesh-sandbox"
  /// 0 without Landlock.
  static let kernelVersion: Int = {
    let folder = ScratchFolder()
    return Int(output(of: [launcher, "--probe"], in: folder).filter { $0 != "\n" }) ?? 0
  }()

  /// Arguments are pairs of attempt and object. Perl is part of every Debian.
  static let program: String = """
    #!/usr/bin/perl
    use Socket; use Fcntl;
    my %attempts = (
      read => sub { open(my $f, '<', $_[0]) },
      append => sub { open(my $f, '>>', $_[0]) },
      list => sub { opendir(my $d, $_[0]) },
      chmod => sub { chmod(0600, $_[0]) },
      truncate => sub { truncate($_[0], -s $_[0]) },
      clear => sub { sysopen(my $f, $_[0], O_RDONLY | O_TRUNC) },
      link => sub { symlink('target', $_[0]) },
      signal => sub { kill('CONT', $_[0]) },
      variable => sub { exists $ENV{$_[0]} },
      connect => sub { my $s; socket($s, PF_UNIX, SOCK_STREAM, 0) && connect($s, pack_sockaddr_un($_[0])) },
      ask => sub {
        my $s; $SIG{PIPE} = 'IGNORE';
        socket($s, PF_UNIX, SOCK_STREAM, 0) && connect($s, pack_sockaddr_un($_[0]))
          && syswrite($s, qq({"control":1,"request":"status"}\\n)) && sysread($s, my $reply, 1)
      },
      tcp => sub { my $s; socket($s, PF_INET, SOCK_STREAM, 0) && bind($s, pack_sockaddr_in(0, INADDR_LOOPBACK)) },
    );
    while (my ($name, $object) = splice(@ARGV, 0, 2)) { print "$name $object\\n" if $attempts{$name}->($object) }

    """

  let folder: ScratchFolder = ScratchFolder()
  let tree: String
  let shard: String
  var settings: Settings = Settings()
  var isOperators = false
  private var listeners: [Int32] = []

  /// Both paths are relative to the scratch folder, whose `home` is the user's home.
  init(tree: String = "home/ra", node: String = "home/mesh") {
    self.tree = "\(folder.path)/\(tree)"
    shard = "\(folder.path)/\(node)/data/map-servers/one"
    settings.supervisor.rathenaDirectory = self.tree
    settings.node.keysDirectory = "\(folder.path)/\(node)/keys"
    settings.node.dataDirectory = "\(folder.path)/\(node)/data"
    folder.write("\(tree)/map-server", SandboxBench.program, mode: 0o755)
    for name in ["conf/map_athena.conf", "conf/inter_athena.conf", "npc/a.txt", "log/old.log", "db/empty"] {
      folder.write("\(tree)/\(name)", "")
    }
    for name in ["keys/identity", "data/state", "data/map-servers/one/map.conf", "data/map-servers/two/map.conf"] {
      folder.write("\(node)/\(name)", "secret")
    }
    folder.write("home/.ssh/key", "secret")
    listen(on: settings.node.controlSocketPath)
  }

  deinit { for descriptor in listeners { close(descriptor) } }

  func listen(on path: String) {
    let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    listeners.append(descriptor)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: Array(path.utf8)) }
    let result = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
    #expect(result == 0 && Glibc.listen(descriptor, 16) == 0)
  }

  /// A launcher that uses no Landlock version above `version`.
  func launcher(version: Int) -> String {
    folder.write("launcher", "#!/bin/sh\nexec '\(SandboxBench.launcher)' --max-abi \(version) \"$@\"\n", mode: 0o755)
  }

  func sandbox(launcher: String) -> MapServerSandbox {
    let variables = [
      "HOME": folder.path + "/home", "TZ": "UTC", "TOKEN": "secret", "MYSQL_UNIX_PORT": folder.path + "/db.sock",
    ]
    return MapServerSandbox(settings, isOperators: isOperators, launcher: launcher) { variables[$0] }
  }

  /// Those of `attempts`, such as `read /a/file`, that succeed.
  func succeeding(_ attempts: [String], version: Int = 1_000) throws -> [String] {
    let arguments = attempts.flatMap { $0.split(separator: " ", maxSplits: 1).map(String.init) }
    let plan = try sandbox(launcher: launcher(version: version))
      .plan(root: tree, view: tree, folder: shard, spool: "", arguments: arguments).plan
    let words = ["/usr/bin/env", "-i"] + (plan.environment ?? ["TOKEN=secret"]) + [plan.executable] + plan.arguments
    return SandboxBench.output(of: words, in: folder).split(separator: "\n").map(String.init)
  }

  static func output(of words: [String], in folder: ScratchFolder) -> String {
    unlink(folder.path + "/output")
    let process = try? LabProcess(
      name: "attempts", executable: words[0], arguments: Array(words.dropFirst()), logPath: folder.path + "/output")
    _ = process?.waitForEnding(within: 60)
    return String(decoding: folder.read("output") ?? [], as: UTF8.self)
  }
}
