import Control
import Glibc
import KeyStore
import MeshLab
import MeshNode
import Testing

@Suite struct InheritedChildrenTests {
  @Test(arguments: [true, false]) func aChildLeavesNoZombie(hasEnded: Bool) throws {
    let child: Int32 = try Subprocess(["sleep", "60"], output: .inherited).identifier
    if hasEnded {
      kill(child, SIGKILL)
      var information = siginfo_t()
      while waitid(P_PID, id_t(child), &information, WEXITED | WNOWAIT) < 0, errno == EINTR {}
    }
    #expect(InheritedChildren.list().contains(child))
    #expect(InheritedChildren.reap(child))
    if !hasEnded { kill(child, SIGKILL) }
    let isGone: Bool = LabClock.wait(upTo: 10) { kill(child, 0) != 0 }
    #expect(isGone)
  }
}
