import Control
import RathenaProtocol
import Wire

/// Stands for the char-server of one map-server on trial. It has no characters, and stores nothing.
struct TrialCharServer {
  /// Older trees and forks read more of the welcome than upstream does.
  private static let welcomeSize: Int = 256
  private static let castles: UInt16 = 0x3840

  let port: UInt16
  private let listener: PolledSocket
  private var link: PolledSocket?
  private var login: [UInt8] = []
  private var cutter: ExtensionCutter = ExtensionCutter()
  private var isAdmitted: Bool = false
  /// When the map-server had done what it does on its admission.
  private(set) var onlineSince: ContinuousClock.Instant?
  private var hasRestored: Bool = false
  /// What the extension has reported until then.
  private(set) var limits: [LimitReport] = []

  init() throws(Fault) { (listener, port) = try PolledSocket.listen() }

  /// A map-server calls once it has loaded.
  var isCalled: Bool { login.count == ExtensionState.loginSize }
  var isRefused: Bool { isCalled && ExtensionState(login: login) != .active }

  mutating func serve() {
    // rAthena calls again after a silence of twice its `stall_time`, which includes its own loading time.
    while let next = listener.accept() {
      link = next
      if onlineSince == nil { (login, cutter, isAdmitted) = ([], ExtensionCutter(), false) }
    }
    guard let bytes = link?.receive(), onlineSince == nil else { return }
    let missing = ExtensionState.loginSize - login.count
    login += bytes.prefix(missing)
    guard isCalled, !isRefused else { return }
    var isOnline = false
    // After a malformed message, the map-server does not come online in time.
    bytes.dropFirst(missing).withUnsafeBytes { rest in
      var cutter: ExtensionCutter = self.cutter
      try? cutter.cut(rest) { message in
        if case .restored = message { hasRestored = true }
        if case .report(let text) = message, let limit = LimitReport(text) { limits.append(limit) }
        if case .commit = message, hasRestored { isOnline = true }
      }
      self.cutter = cutter
    }
    if isOnline { onlineSince = .now }
  }

  /// Lets the map-server into an empty game, as its shard's first. Does nothing before the call, or a second time.
  mutating func admit(otherMaps: [String]) {
    guard isCalled, !isAdmitted else { return }
    isAdmitted = true
    let maps = otherMaps.compactMap { LinkMapName($0) }
    var bytes = frame(3) {
      $0.command(Command.loginAnswer)
      $0.u8(0)
    }
    bytes += ExtensionMessage.restore(hasState: false, isReduced: false).encoded()
    bytes += emptyFrame(Command.welcome, size: TrialCharServer.welcomeSize)
    if !maps.isEmpty {
      bytes += frame(10 + maps.count * LinkMapName.size) {
        $0.othersMapsFrame(LinkAddress(ipv4: 0x7f00_0001, port: port), maps)
      }
    }
    link?.send(bytes + emptyFrame(TrialCharServer.castles, size: Frame.variableHeader))
  }

  private func emptyFrame(_ command: UInt16, size: Int) -> [UInt8] {
    frame(size) {
      $0.command(command)
      $0.u16(UInt16(size))
      $0.zeros(size - Frame.variableHeader)
    }
  }

  private func frame(_ size: Int, _ write: (inout Writer) -> Void) -> [UInt8] {
    written(size, write).withUnsafeBytes { ExtensionMessage.link($0).encoded() }
  }
}
