import CMariaDB
import Glibc

/// MariaDB's client library, opened when it is needed: a host that writes to a file, or is no bridge, does without it.
struct MariaDBLibrary {
  /// The name has not changed since 2017 (Connector/C 3.0), and neither have the structures behind it.
  static let file = "libmariadb.so.3"

  typealias Session = UnsafeMutablePointer<MYSQL>
  typealias Prepared = UnsafeMutablePointer<MYSQL_STMT>
  typealias Result = UnsafeMutablePointer<MYSQL_RES>

  let version: @convention(c) () -> UInt
  let initialize: @convention(c) (Session?) -> Session?
  let setOption: @convention(c) (Session, mysql_option, UnsafeRawPointer?) -> Int32
  let connect:
    @convention(c) (
      Session, UnsafePointer<CChar>?, UnsafePointer<CChar>?, UnsafePointer<CChar>?, UnsafePointer<CChar>?, UInt32,
      UnsafePointer<CChar>?, UInt
    ) -> Session?
  let close: @convention(c) (Session) -> Void
  let error: @convention(c) (Session) -> UnsafePointer<CChar>
  let query: @convention(c) (Session, UnsafePointer<CChar>, UInt) -> Int32
  let storeResult: @convention(c) (Session) -> Result?
  let fieldCount: @convention(c) (Result) -> UInt32
  let fetchRow: @convention(c) (Result) -> UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?
  let freeResult: @convention(c) (Result) -> Void
  let errorCode: @convention(c) (Session) -> UInt32
  let socket: @convention(c) (Session) -> Int32
  let useResult: @convention(c) (Session) -> Result?
  let nextResult: @convention(c) (Session) -> Int32
  let affectedRows: @convention(c) (Session) -> UInt64
  let insertID: @convention(c) (Session) -> UInt64
  let field: @convention(c) (Result, UInt32) -> UnsafeMutablePointer<MYSQL_FIELD>
  let fetchLengths: @convention(c) (Result) -> UnsafeMutablePointer<UInt>
  let characterSet: @convention(c) (UInt32) -> UnsafePointer<MARIADB_CHARSET_INFO>?
  let newStatement: @convention(c) (Session) -> Prepared?
  let prepare: @convention(c) (Prepared, UnsafePointer<CChar>, UInt) -> Int32
  let bind: @convention(c) (Prepared, UnsafeMutablePointer<MYSQL_BIND>?) -> my_bool
  let execute: @convention(c) (Prepared) -> Int32
  let statementError: @convention(c) (Prepared) -> UnsafePointer<CChar>
  let closeStatement: @convention(c) (Prepared) -> my_bool

  /// Stays open for as long as the process lives.
  init() throws(DatabaseFailure) {
    guard let handle = dlopen(MariaDBLibrary.file, RTLD_NOW | RTLD_LOCAL) else {
      let reason = dlerror().map { String(cString: $0) } ?? "unknown reason"
      throw DatabaseFailure(
        "MariaDB's client library is not here (\(reason)): install it, on Debian with apt-get install libmariadb3")
    }
    func find<Function>(_ name: String) throws(DatabaseFailure) -> Function {
      guard let address = dlsym(handle, name) else {
        throw DatabaseFailure("\(MariaDBLibrary.file) has no function \(name): it is not MariaDB Connector/C 3")
      }
      return unsafeBitCast(address, to: Function.self)
    }
    version = try find("mysql_get_client_version")
    initialize = try find("mysql_init")
    setOption = try find("mysql_options")
    connect = try find("mysql_real_connect")
    close = try find("mysql_close")
    error = try find("mysql_error")
    query = try find("mysql_real_query")
    storeResult = try find("mysql_store_result")
    fieldCount = try find("mysql_num_fields")
    fetchRow = try find("mysql_fetch_row")
    freeResult = try find("mysql_free_result")
    errorCode = try find("mysql_errno")
    socket = try find("mysql_get_socket")
    useResult = try find("mysql_use_result")
    nextResult = try find("mysql_next_result")
    affectedRows = try find("mysql_affected_rows")
    insertID = try find("mysql_insert_id")
    field = try find("mysql_fetch_field_direct")
    fetchLengths = try find("mysql_fetch_lengths")
    characterSet = try find("mariadb_get_charset_by_nr")
    newStatement = try find("mysql_stmt_init")
    prepare = try find("mysql_stmt_prepare")
    bind = try find("mysql_stmt_bind_param")
    execute = try find("mysql_stmt_execute")
    statementError = try find("mysql_stmt_error")
    closeStatement = try find("mysql_stmt_close")
  }
}
