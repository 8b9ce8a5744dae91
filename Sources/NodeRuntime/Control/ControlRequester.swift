/// Whoever waits for the answer to a request: a client of this host's control socket, or of another host's.
package protocol ControlRequester: AnyObject {
  var user: UInt32 { get }
  var isOpen: Bool { get }
  /// The answer that was to come later, or one of several.
  func send(_ line: [UInt8], isLast: Bool)
  /// The last words: after them the connection ends.
  func finish(_ line: [UInt8])
}

extension ControlRequester {
  package func send(_ line: [UInt8]) { send(line, isLast: true) }
}

package typealias ControlConnection = any ControlRequester
