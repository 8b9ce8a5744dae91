/// A complaint on a server's console that is the correct response to a test's own disturbance.
///
/// A test that *expects* a line fails without it. A test *tolerates* a line that depends on timing, and a whole run fails
/// unless some test has caused that line.
struct KnownLine: Equatable {
  /// A regular expression for the whole line.
  let pattern: String
  let reason: String

  /// The level, and the plain text that follows it.
  private let start: [UInt8]

  private init(_ pattern: String, because reason: String) {
    (self.pattern, self.reason) = (pattern, reason)
    let plain = pattern.replacing(#"\["#, with: "[", maxReplacements: 1).replacing(
      #"\]"#, with: "]", maxReplacements: 1)
    start = Array(("[" + plain.dropFirst().prefix { !#"\[(."#.contains($0) }).utf8)
  }

  func matches(_ line: String) -> Bool {
    // A start can print thousands of errors, and compiling an expression is slow.
    guard line.utf8.starts(with: start) else { return false }
    guard let expression = try? Regex(pattern) else { preconditionFailure("\(pattern) is no regular expression") }
    return line.wholeMatch(of: expression) != nil
  }
}

// MARK: Lost links

extension KnownLine {
  static let bridgeLost: Self = Self(
    #"\[Status\]: Map-server #0 has disconnected\."#, because: "the char-server's only map-server is the bridge")
  static let charServerLost: Self = Self(
    #"\[Status\]: Char-server '[^']+' has disconnected\."#, because: "the login-server notices the char-server's end")
  static let loginServerLost: Self = Self(
    #"\[Warning\]: Connection to Login Server lost\."#, because: "the char-server notices the login-server's end")
  static let loginServerAway: Self = Self(
    #"\[Error\]: make_connection: connect failed \(socket #\d+, error 111: Connection refused\)!"#,
    because: "the char-server tries to reach the login-server every 10 s")
  /// When home's servers restart.
  static let lostLinks: [Self] = [bridgeLost, charServerLost, loginServerLost]
  static let doorStalled: Self = Self(
    #"\[Error\]: connect_client: accept failed \(error 103: Software caused connection abort\)!"#,
    because: "with failover of home, the login-server drops a connection whose door is late with the player's address")
  static let finalStateUnsent: Self = Self(
    #"\[Error\]: athena-mesh: the node did not get the final state\."#,
    because: "a host that has lost a shard while cut off stops that map-server, and must not take its state any more")
  /// When home's servers restart, or another host becomes home.
  static let changeOfHome: [Self] = lostLinks + [finalStateUnsent, doorStalled]
}

// MARK: The database

extension KnownLine {
  static let databaseReadOnly: Self = Self(
    #"\[SQL\]: DB error - The MariaDB server is running with the --read-only option so it cannot execute this statement"#,
    because: "the test has made the database read-only")
  static let databaseUnreachable: Self = Self(
    #"\[SQL\]: DB error - (athena-mesh: (127\.0\.0\.1:\d+/ragnarok: )?)?"#
      + #"(Can't connect to server on '127\.0\.0\.1' \(\d+\)|Server has gone away"#
      + #"|Lost connection to server during query)"#,
    because: "the test has stopped the database, and the wording depends on the moment and on the server")
  static let startWithoutDatabase: Self = Self(
    #"\[Error\]: Couldn't connect with uname='[\w-]+',host='127\.0\.0\.1',port='\d+',database='ragnarok'"#,
    because: "a map-server cannot start while the database is stopped")
}

// MARK: Rejected saves

extension KnownLine {
  private static func rejection(_ text: String) -> Self {
    Self(#"\[SQL\]: DB error - "# + text, because: "the test has made the database reject a save in this way")
  }

  static let zenyTooLarge: Self = Self(
    #"\[SQL\]: DB error - Out of range value for column 'zeny' at row 1"#, because: "the test has narrowed that column")
  static let triggerObjects: Self = rejection("the audit objects")
  static let definerMissing: Self = rejection(#"The user specified as a definer \('departed'@'%'\) does not exist"#)
  static let columnMissing: Self = rejection("Unknown column 'favorite' in '[^']+'")
  static let rightMissing: Self = rejection("TRIGGER command denied to user 'auditor'@'%' for table .*acc_reg_num.")
  static let tableMissing: Self = rejection(#"Table 'ragnarok\.char_reg_num' doesn't exist"#)
  static let tableFull: Self = rejection("The table 'audit' is full")
  static let inventoryNotSaved: Self = Self(
    #"\[Error\]: Failed to save inventory/cart/storage data \(AID: \d+, type: 1\)\."#,
    because: "the char-server tells any map-server that the database has rejected an inventory")

  /// The lines that this tree's servers cannot print. An older char-server calls each save of items a success.
  static func absent(from tree: String) -> [Self] {
    let isOlder = Files.text(tree + "/src/char/int_storage.cpp").contains("mapif_storage_saved(fd, aid, cid, true,")
    return isOlder ? [inventoryNotSaved, unloadedItems] : []
  }
}

// MARK: Scripts

extension KnownLine {
  private static let endedScript: String = #"\[Error\]: athena-mesh: Ended a script of '\w+', whose SQL "#

  static let sqlWithoutCallSite: Self = Self(
    endedScript + "did not run: the statement matches no call site of this shard",
    because: "the scene's script builds a statement that the operator has not approved")
  static let sqlAboutAbsentPlayer: Self = Self(
    endedScript + #"did not run: npc/added\.txt:\d+ names a player who is not on this shard"#,
    because: "the scene's script acts as a lying host would")
  static let complaint: Self = Self(#"\[Error\]: a <b>complaint</b>"#, because: "the scene's script prints it")
  static let crashSignal: Self = Self(
    #"\[Fatal Error\]: Received a crash signal, trying to handle it as good as possible!"#,
    because: "the scene's script crashes the map-server")
  static let crashSave: Self = Self(
    #"\[Error\]: Server received crash signal! Attempting to save all online characters!"#,
    because: "the scene's script crashes the map-server")
}

// MARK: Answers for a player who has left

extension KnownLine {
  private static func lateAnswer(_ text: String) -> Self {
    Self(#"\[Error\]: "# + text, because: "plain rAthena prints it too when a player leaves before the answer")
  }

  static let lateItems: Self = lateAnswer(
    #"intif_parse_StorageReceived: No player online for receiving inventory/cart/storage data \(AID: \d+\)"#)
  static let lateCooldowns: Self = lateAnswer(#"chrif_skillcooldown_load: Player of AID \d+ not found!"#)
  static let lateBonusScripts: Self = lateAnswer(#"chrif_bsdata_received: Player with CID \d+ not found!"#)
  static let lateInbox: Self = lateAnswer(#"intif_parse_Mail_inboxreceived: char not found \d+"#)
  static let lateStatuses: Self = lateAnswer(#"chrif_load_scdata: Player of AID \d+ not found!"#)
  static let lateMailDeletion: Self = lateAnswer(#"intif_parse_Mail_delete: char not found \d+"#)
  static let unloadedItems: Self = Self(
    #"\[Error\]: Failed to save inventory/cart/storage data \(AID: \d+, type: 0\)\."#,
    because: "the char-server refuses the save of an inventory or cart that had not been loaded when its player left")

  /// Every test tolerates these, because any player can leave at such a moment.
  static let lateAnswers: [Self] = [
    lateItems, lateCooldowns, lateBonusScripts, lateInbox, lateStatuses, lateMailDeletion, unloadedItems,
  ]
}
