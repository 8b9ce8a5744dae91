package import Control
package import Messenger

/// A host's console lines and events, for the serving bridge.
package struct TextUpload: Call, Hashable {
  package static let subject: MessageSubject = .consoleText
  package static let route: Route = .toBridge
  package static let sizeLimit: Int = 128 << 10
  package static let patience: Duration? = nil

  package var lines: [ConsoleEntry]
  package var events: [EventReport]

  package init(lines: [ConsoleEntry], events: [EventReport]) { (self.lines, self.events) = (lines, events) }
}

/// It has a subject of its own, so that a crash never waits behind text.
package struct CrashUpload: Call, Hashable {
  package static let subject: MessageSubject = .crashReport
  package static let route: Route = .toBridge
  package static let sizeLimit: Int = 128 << 10
  package static let patience: Duration? = nil

  let crash: CrashReport

  package init(_ crash: CrashReport) { self.crash = crash.bounded }
}
