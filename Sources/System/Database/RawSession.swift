import CMariaDB
import Glibc

/// Runs another program's statements on a `MariaDBConnection`. Statements, cells and messages are bytes.
package struct RawSession {
  package enum Ending {
    case done(columns: [[UInt8]], affectedRows: UInt64, insertID: UInt64)
    case refused(code: UInt16, message: [UInt8])
    /// The statement may have run.
    case connectionLost(String)
  }

  /// The server is stopping, or has killed the connection.
  private static let endingCodes: [UInt32] = [1_053, 1_927]

  let library: MariaDBLibrary
  let session: MariaDBLibrary.Session

  /// An idle connection is readable only if the server has closed it.
  package var isClosedByServer: Bool {
    var entry = pollfd(fd: library.socket(session), events: Int16(POLLIN), revents: 0)
    return entry.fd < 0 || poll(&entry, 1, 0) > 0
  }

  /// The server's `sql_mode` has `NO_BACKSLASH_ESCAPES`.
  package var ignoresBackslashes: Bool {
    session.pointee.server_status & UInt32(SERVER_STATUS_NO_BACKSLASH_ESCAPES) != 0
  }

  package var isInTransaction: Bool { session.pointee.server_status & UInt32(SERVER_STATUS_IN_TRANS) != 0 }

  /// - Parameter take: gets the cells of the first result, row by row. `nil` is NULL.
  package func run(_ statement: [UInt8], take: (UnsafeRawBufferPointer?) -> Void) -> Ending {
    // The end mark gives an empty statement an address.
    let status = (statement + [0]).withUnsafeBytes { bytes in
      bytes.baseAddress.map { library.query(session, $0.assumingMemoryBound(to: CChar.self), UInt(statement.count)) }
    }
    guard status == 0 else { return failure }
    let columns = library.useResult(session).map { read($0, take) } ?? []
    guard library.errorCode(session) == 0 else { return failure }
    let (affectedRows, insertID) = (library.affectedRows(session), library.insertID(session))
    // A stored procedure sends further results.
    while library.nextResult(session) == 0 { library.useResult(session).map { library.freeResult($0) } }
    guard library.errorCode(session) == 0 else { return failure }
    return .done(columns: columns, affectedRows: columns.isEmpty ? affectedRows : 0, insertID: insertID)
  }

  private func read(_ result: MariaDBLibrary.Result, _ take: (UnsafeRawBufferPointer?) -> Void) -> [[UInt8]] {
    defer { library.freeResult(result) }
    let columns = (0..<library.fieldCount(result)).map { RawSession.bytes(library.field(result, $0).pointee.name) }
    while let row = library.fetchRow(result) {
      let lengths = library.fetchLengths(result)
      var index = 0
      while index < columns.count {
        take(row[index].map { UnsafeRawBufferPointer(start: $0, count: Int(lengths[index])) })
        index += 1
      }
    }
    return columns
  }

  private var failure: Ending {
    let (code, message) = (library.errorCode(session), library.error(session))
    let isOfClient = (2_000..<3_000).contains(code) || (5_000..<6_000).contains(code)
    return isOfClient || RawSession.endingCodes.contains(code)
      ? .connectionLost(String(cString: message))
      : .refused(code: UInt16(clamping: code), message: RawSession.bytes(message))
  }

  private static func bytes(_ text: UnsafePointer<CChar>) -> [UInt8] {
    Array(UnsafeRawBufferPointer(start: text, count: strlen(text)))
  }
}
