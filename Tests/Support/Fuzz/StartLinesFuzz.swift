import HostSetup

/// The crontabs and systemd units in which `setup` looks for rAthena's starts.
enum StartLinesFuzz {
  /// It exists on every machine, and has no scripts.
  private static let root: String = "/proc"

  static var seeds: [[UInt8]] {
    [
      "RO = \"/proc\"\n@reboot cd ${RO:-~/x} && ./athena-start start >log 2>&1; tar cf - . %input\n",
      "0 5 * * 1 su - ro -c 'dump; while true; do \"$(dirname `pwd`/x)\"/map-server; done' <<-END\n",
      "[Service]\nWorkingDirectory=-%h\nEnvironment=\"A=b c\"\nExecStart=/bin/sh -c \\\n './%i-server; (x)'\n",
    ].map { Array($0.utf8) }
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    func switched(_ text: [UInt8], isOn: Bool) -> [UInt8] {
      CronTable(text, owner: "ro", root: root, isOn: isOn) { _ in root }.content
    }
    let text: [UInt8] = Array(input)
    let off: [UInt8] = switched(text, isOn: false)
    precondition(off.count { $0 == 0x0a } == text.count { $0 == 0x0a })
    keep(switched(off, isOn: true).count)
    keep(UnitFile(name: "ro@map.service", texts: [text], owner: nil).starts(root) { _ in root } ? 1 : 0)
  }
}
