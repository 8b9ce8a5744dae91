import GameLogs
import RathenaTree
import Wire

/// The messages of log forwarding, shops and `$` variables, and the SQL literals made from their values.
enum GameLogsFuzz {
  static var seeds: [[UInt8]] {
    var upload = LogUpload(.forwarding, reason: "é")
    for table in LogTable.allCases {
      let values = table.columns.map { $0.defaultValue.isEmpty ? "'" : "-1" }
      upload.rows[table] = [LogRow(id: 7, localTime: "2026-01-02 03:04:05", unixTime: 1_767_323_045, values: values)]
    }
    let delivery = LogDelivery(host: HostID(rawValue: 1), name: "a", upload: upload.bytes, isForStandby: false)
    let bucket: [UInt8] = [1, 3] + Array("$a$".utf8) + [3, 9, 3] + Array("é'".utf8)
    let answer = VariableAnswer(.failed, problem: "é")
    var (newer, receipt, report, changes) = (upload, LogReceipt(.collecting), ShopReport(), ShopChanges(step: 1))
    newer.rows[.chatlog]?[0].exact["message"] = [0xb0, 0xa1]
    receipt.positions[.cashlog, default: LogReceipt.Position()].extras = ["itemid"]
    newer.chunks = [.console: LogChunk(segment: 7, offset: 3, bytes: [0x61, 0x0a])]
    newer.awaited = delivery.host
    receipt.files = [.game(.picklog): LogFilePosition()]
    let shop: [UInt8] = [3, 0x67, 0x62, 0x6b, 1, 1, 0x78, 1, 2, 0x31, 1, 1, 0x79, 2, 0, 1]
    changes.shops[Shop.Key(.buying, account: 1, character: 2)] = shop
    report.shards[ShardID(rawValue: 1)] = changes
    let rows = [MapregChanges.Row(name: [0x24, 0xb0], index: 1, value: [0x27])].compactMap { $0 }
    var tables = TableReport()
    let definition = "CREATE TABLE `a` (\n  `b` int(1),\n  `c` text,\n  PRIMARY KEY (`b`)\n) DEFAULT CHARSET=latin1"
    tables.tables = [TableReport.Table(name: "a", isLog: true, definition: definition, rows: "(1)")]
    return [
      tables.bytes, TableRequest(having: [], problem: "é").bytes,
      newer.bytes, receipt.bytes, shop, report.bytes, ShopReceipt(continues: [ShardID(rawValue: 1): true]).bytes,
      MapregChanges(rows).bytes, LogLedger().bytes, LogTurn(delivery.host, .standby, after: receipt).bytes,
      upload.bytes, LogReceipt(.collecting).bytes, SizedFrames.framed(delivery.bytes), bucket,
      answer.bytes, StampRecord(StampReading()).bytes, StampRequest.resetTables(["a": ["b"]]).bytes,
    ]
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    let message = [UInt8](bytes)
    if (try? VariableBucket(message)) != nil { precondition(message.first == 1) }
    if let answer = try? VariableAnswer(message) { precondition((try? VariableAnswer(answer.bytes)) == answer) }
    if let rows = try? MapregChanges(message) { precondition((try? MapregChanges(rows.bytes)) == rows) }
    if let request = try? StampRequest(message) { precondition((try? StampRequest(request.bytes)) == request) }
    if let answer = try? StampAnswer(message) { precondition((try? StampAnswer(answer.bytes)) == answer) }
    if let record = try? StampRecord(message) { precondition((try? StampRecord(record.bytes)) == record) }
    if let ledger = try? LogLedger(message) { precondition((try? LogLedger(ledger.bytes)) == ledger) }
    if let turn = try? LogTurn(message) { precondition((try? LogTurn(turn.bytes)) == turn) }
    if let shop = try? Shop(message), let again = shop.bytes { precondition((try? Shop(again)) == shop) }
    if let report = try? ShopReport(message) { precondition((try? ShopReport(report.bytes)) == report) }
    if let receipt = try? ShopReceipt(message) { precondition((try? ShopReceipt(receipt.bytes)) == receipt) }
    if let request = try? TableRequest(message) { precondition((try? TableRequest(request.bytes)) == request) }
    if let report = try? TableReport(message) {
      precondition((try? TableReport(report.bytes)) == report)
      for table in report.tables.map({ TableDefinition($0.definition) }) {
        keep(table.using("euckr").change(of: "a", from: table) ?? "")
      }
    }
    if let mail = WriteCheck.mail(in: message) { precondition(message.count == 4 + 12 * mail.count) }
    precondition(WriteCheck.Answer(WriteCheck.Answer(message).bytes) == WriteCheck.Answer(message))
    var framing = SizedFrames(limit: LogDelivery.sizeLimit)
    for framed in (try? framing.append(bytes)) ?? [] { keep((try? LogDelivery(framed))?.name ?? "") }
    if let receipt = try? LogReceipt(message) { precondition((try? LogReceipt(receipt.bytes)) == receipt) }
    keep((try? LogUpload(message, readsRows: false))?.reason ?? "")
    guard let upload = try? LogUpload(message) else { return }
    precondition((try? LogUpload(upload.bytes)) == upload)
    for (table, rows) in upload.rows {
      for literal in rows.flatMap({ zip(table.columns, $0.values) }).compactMap({ $0.literal($1) }) {
        let parts = literal.split(separator: "'", omittingEmptySubsequences: false)
        let isText =
          parts.count == 3 && parts[0] == "CONVERT(x" && parts[1].allSatisfy(\.isHexDigit)
          && parts[2] == " USING utf8mb4)"
        precondition(isText || Int64(literal) != nil || UInt64(literal) != nil)
      }
    }
  }
}
