import Control
import Testing

@Suite struct ServiceUnitTests {
  @Test("the node is run from its folder, and only it is told to stop")
  func unit() {
    let unit = ServiceUnit.text(
      user: "mesh", folder: "/srv/a b%c", programs: "/srv/a b%c/bin", options: ["--dir", "m$x"])
    let lines = unit.split(separator: "\n").map(String.init)
    for line in [
      "User=mesh", "WorkingDirectory=/srv/a b%%c", "ExecStart=\"/srv/a b%%c/bin/mesh-node\" --dir m$$x",
      "ExecReload=\"/srv/a b%%c/bin/mesh-ctl\" reload --dir m$$x", "KillMode=mixed", "Type=notify",
      "OOMPolicy=continue",
    ] {
      #expect(lines.contains(line), "\(line)")
    }
  }
}
