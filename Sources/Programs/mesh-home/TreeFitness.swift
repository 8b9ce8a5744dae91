import Control
import EventLoop
import Glibc
import HomeHost
import KeyStore

/// Finds out, every few seconds, whether this host could run the servers of its tree.
final class TreeFitness {
  private static let period: UInt64 = 3_000

  /// Nil until the tree has been read.
  private(set) var game: HomeGame?
  private(set) var isFit: Bool = false
  private let around: Surroundings
  private let lane: Lane
  /// The modification times of the programs that have been tried.
  private var tried: [Int] = []

  init(_ around: Surroundings) { (self.around, lane) = (around, around.loop.lane(waiting: 1)) }

  func check(then changed: @escaping () -> Void) {
    let site = around.site
    let read: @Sendable () throws(Fault) -> (HomeGame, [Int])? = { [tried] () throws(Fault) in
      try site.trees.prepare()
      guard site.trees.isReady else { return nil }
      return try (HomeGame(root: site.tree, ports: site.ports), TreeFitness.tryPrograms(of: site, unless: tried))
    }
    lane.run({ Result(catching: read) }) { [unowned self] result in
      switch result {
      case .success(let found):
        (game, tried, isFit) = (found?.0, found?.1 ?? [], found != nil)
        around.setProblem(of: "tree", nil)
      case .failure(let fault):
        isFit = false
        around.setProblem(of: "tree", ([fault.sentence] + fault.evidence.suffix(1)).joined(separator: ": "))
      case nil: return
      }
      changed()
      around.after(TreeFitness.period) { [unowned self] in check(then: changed) }
    }
  }

  /// A program from another machine may lack a library here.
  private static func tryPrograms(of site: HomeSite, unless tried: [Int]) throws(Fault) -> [Int] {
    let names = ["login-server", "char-server"]
    let times = names.map { name in
      var file = stat()
      return stat("\(site.tree)/\(name)", &file) == 0 ? file.st_mtim.tv_sec : 0
    }
    guard times != tried else { return times }
    let log = site.folder.path + "/tried.log"
    for name in names {
      unlink(log)
      try Subprocess(["./" + name, "--version"], in: site.tree, output: .log(log)).finish(within: .seconds(30))
    }
    return times
  }
}
