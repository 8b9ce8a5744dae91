/// What can be wrong with a configuration or a bootstrap list. A code keeps its number for ever; scripts and search
/// engines know it by that.
package enum MessageCode: String, CaseIterable, Sendable {
  // The text.
  case openSection = "C001"
  case strayBrace = "C002"
  case openText = "C003"
  case openComment = "C004"
  case missingColon = "C005"
  case unexpected = "C006"
  case missingValue = "C007"
  case openList = "C008"
  case unknownEscape = "C009"
  case controlCharacter = "C010"
  case notUTF8 = "C011"
  case textAfterValue = "C012"
  case tooDeep = "C013"
  case badName = "C014"
  case missingBrace = "C015"
  // Names and values.
  case unknownSetting = "C020"
  case reversedRange = "C021"
  case notATruth = "C022"
  case notANumber = "C023"
  case outOfRange = "C024"
  case wrongUnit = "C025"
  case unknownChoice = "C026"
  case badAddress = "C027"
  case badPorts = "C028"
  case badPath = "C029"
  case setTwice = "C030"
  case twoSpellings = "C031"
  case notAList = "C032"
  case secret = "C033"
  case sectionWanted = "C034"
  case settingWanted = "C035"
  case unwantedList = "C036"
  case tooLong = "C037"
  // Files.
  case missingFile = "C040"
  case importCycle = "C041"
  case tooManyFiles = "C042"
  case importsTooDeep = "C043"
  case fileTooLarge = "C044"
  case unsafeFile = "C045"
  case importedTwice = "C046"
  case unreadableFile = "C047"
  case badOption = "C048"
  // Settings that do not go together.
  case encryptionOff = "C050"
  case tooFewPorts = "C051"
  case failoverTooShort = "C052"
  case moreMinimumThanCopies = "C053"
  case incomplete = "C054"
  // Warnings and notes.
  case copyMissing = "C061"
  case fewerPortsThanServers = "C062"
  case moreConnectionsThanFiles = "C063"
  case sharedSetting = "C064"
  // The bootstrap list.
  case badPeerLine = "C070"
  case badPeerName = "C071"
  case badPeerAddress = "C072"
  case badPeerKey = "C073"
  case peerTwice = "C074"
  case tooManyPeers = "C075"
}

extension MessageCode {
  /// One paragraph: what it means, why it is so, what to do. `mesh-ctl explain C020` prints it.
  package var explanation: String { page.text }

  /// A command that helps with it; `FILE` stands for the file of the message.
  package var helpCommand: String { page.command }

  private static let check = "mesh-ctl config check FILE"
  private static let show = "mesh-ctl config show --origin"

  private var page: (text: String, command: String) {
    switch self {
    case .openSection:
      (
        "A section has no closing `}`. The message points at its `{`, using indentation to find the likely section.",
        MessageCode.check
      )
    case .strayBrace:
      (
        "A `}` has no matching `{`. Check whether an earlier section was closed too soon.",
        MessageCode.check
      )
    case .openText:
      (
        "A quoted string must end on the same line. Write a quote as \\\", a backslash as \\\\ and a line break as \\n.",
        MessageCode.check
      )
    case .openComment:
      (
        "A /* comment has no closing */. Single-line comments start with // or #.",
        MessageCode.check
      )
    case .missingColon:
      (
        "A setting is `name: value` (or `name = value`), one in each line, or several with `;` between.",
        MessageCode.check
      )
    case .unexpected:
      (
        "Expected a setting, section or import. Names are unquoted and consist of letters, digits, `_`, `-` and dots. The only directive is @include.",
        MessageCode.check
      )
    case .missingValue:
      (
        "The setting has no value. Write `\"\"` for an empty string, or remove the line to use the default.",
        MessageCode.show
      )
    case .openList:
      (
        "A list is `[first, second]`; it may go over several lines, and a comma after the last element is allowed. Its `]` was not found before the section or the file ended, or a comma is missing between two elements.",
        MessageCode.check
      )
    case .unknownEscape:
      (
        "In a text in quotes a backslash starts an escape: \\n \\t \\r \\\" \\\\ and \\u{…} with the number of a character in hexadecimal. A backslash that means itself, as in a path of Windows, is written twice; without quotes it needs no escape.",
        MessageCode.check
      )
    case .controlCharacter:
      (
        "The file contains NUL or another control character. It may be damaged or saved as UTF-16; save it as plain UTF-8 text.",
        MessageCode.check
      )
    case .notUTF8:
      (
        "Files are read as UTF-8, or as UTF-16 if they begin with its byte order mark; every ASCII file is UTF-8. A byte that cannot be UTF-8 comes from an old code page (often in a comment) or from damaged UTF-16; save the file as UTF-8.",
        MessageCode.check
      )
    case .textAfterValue:
      (
        "Unexpected text follows a quoted string or list. End the entry with a line break, `;`, `,` or `}`.",
        MessageCode.check
      )
    case .tooDeep:
      (
        "Sections and lists can be nested at most eight deep. A closing brace is probably missing.",
        MessageCode.check
      )
    case .badName:
      (
        "Setting names are words joined by single dots, as in p2p_settings.network.compression. Values such as user names have a length limit and consist of letters, digits, `_`, `-` and `.`.",
        MessageCode.check
      )
    case .missingBrace:
      (
        "This name is a section, so it must be followed by `{` on the same line or the next.",
        MessageCode.check
      )
    case .unknownSetting:
      (
        "No setting or section has this name here. The message suggests similar names. This is an error so that a mistyped security setting cannot be silently ignored.",
        "mesh-ctl config show --defaults"
      )
    case .reversedRange:
      ("A range is written from its lower to its upper end, both included, as in 7000-7999.", MessageCode.check)
    case .notATruth:
      (
        "Yes is yes, true, on, 1 or one of rAthena's words oui, ja, si, sim; no is no, false, off, 0, non, nein, nao. Capital letters do not matter. Beware of the reverse: rAthena's own reader takes `true` for off, so it must never read this file.",
        MessageCode.check
      )
    case .notANumber:
      (
        "Expected a decimal number with an optional unit (`30`, `1.5h`, `300ms`). `2.000` and `2,000` are refused, because countries read them differently: write `2000`.",
        MessageCode.show
      )
    case .outOfRange:
      (
        "The value can be read, but is outside of what the setting allows. When the number fits with another unit, that is proposed: a timeout of 30000 was probably meant in milliseconds.",
        MessageCode.show
      )
    case .wrongUnit:
      (
        "Units of time are ms, s, m (or min), h and d, of sizes B, kB, MB, GB, TB (powers of 1000) and KiB, MiB, GiB, TiB (powers of 1024), of bandwidth kbps, mbps and gbps. A number without a unit is in the unit that the setting's explanation names.",
        MessageCode.show
      )
    case .unknownChoice:
      (
        "The setting takes one of a few words. `mesh-ctl config explain` lists them with what each does.",
        "mesh-ctl config explain p2p_settings.network.profile"
      )
    case .badAddress:
      (
        "IPv4 is four numbers from 0 to 255 (without leading zeros), IPv6 as usual; with a port it is 192.0.2.1:7000 or, in quotes because a `[` starts a list, \"[2001:db8::1]:7000\". Where a name is allowed it is looked up when it is needed.",
        MessageCode.show
      )
    case .badPorts:
      (
        "A range of ports is two numbers from 1 to 65535 with a hyphen between, as in 7000-7999. The first is the mesh port (UDP and TCP), the second the door for players (TCP), the rest belongs to map-servers.",
        "mesh-ctl config explain p2p_settings.network.port_range"
      )
    case .badPath:
      (
        "Paths are taken as they are: relative ones count from the working folder, `~` and variables are not expanded, and a Unix socket has at most 107 bytes (a limit of the kernel).",
        MessageCode.show
      )
    case .setTwice:
      (
        "The setting appears twice in one file; remove one. A later file, such as conf/import/p2p_conf.txt, may override an earlier one. `+name:` appends to a list.",
        MessageCode.show
      )
    case .twoSpellings:
      (
        "The file sets both a setting and its alias, such as enable and enable_p2p. Remove one.",
        MessageCode.show
      )
    case .notAList:
      (
        "`+name: value` appends to a list, but this setting is not a list. Remove the `+` to replace its value.",
        MessageCode.show
      )
    case .secret:
      (
        "Keep secrets out of configuration files, which get copied and shared. Put the secret in its own file (chmod 600) and name that file in the `…_file` setting.",
        MessageCode.check
      )
    case .sectionWanted:
      (
        "This name is a section with settings in it, and a plain value was given. Write `name: { … }` or the full name of one setting with dots.",
        MessageCode.show
      )
    case .settingWanted:
      (
        "This name is a setting with one value, and a section or a longer name was given.",
        MessageCode.show
      )
    case .unwantedList:
      (
        "A `[` starts a list, and this setting has a single value. An IPv6 address in brackets is therefore written in quotes: \"[2001:db8::1]:7000\".",
        MessageCode.show
      )
    case .tooLong:
      (
        "The list has too many elements, including those added with `+name:`. `mesh-ctl config explain` shows the limit.",
        MessageCode.show
      )
    case .missingFile:
      (
        "The file or one of its imports is missing. Relative paths are tried from the working folder, then from the importing file's folder. Create files in conf/import by copying them from conf/import-tmpl.",
        MessageCode.check
      )
    case .importCycle:
      (
        "A file imports itself, directly or through others; the chain is shown. Remove one of the imports.",
        MessageCode.check
      )
    case .tooManyFiles:
      (
        "A configuration can have at most 32 files, including imports. Merge some of them.",
        MessageCode.check
      )
    case .importsTooDeep:
      (
        "Imports can be nested at most eight deep. Import the files from one main file instead.",
        MessageCode.check
      )
    case .fileTooLarge:
      (
        "A configuration file can be at most 256 KiB. Check that this is the right file.",
        MessageCode.check
      )
    case .unsafeFile:
      (
        "A configuration file controls the node, so it must be a regular file, owned by root or the node's user, and not world-writable. The message gives the chmod or chown command.",
        MessageCode.check
      )
    case .importedTwice:
      (
        "The file is imported twice, which would undo overrides and duplicate list entries. Remove one import.",
        MessageCode.check
      )
    case .unreadableFile:
      ("The file exists but cannot be read. The message gives the operating system's reason.", MessageCode.check)
    case .badOption:
      (
        "`--set` takes a setting and its value with an equals sign between, as in --set network.compression=no. `p2p_settings.` may be left out. It may be given several times and wins over all files.",
        MessageCode.show
      )
    case .encryptionOff:
      (
        "Traffic between hosts is always encrypted and authenticated. Remove the setting or set it to `yes`.",
        "mesh-ctl config explain p2p_settings.network.encryption"
      )
    case .tooFewPorts:
      (
        "The first port of port_range is the mesh port, and the second is the door for players. New hosts connect to the third while an invitation is valid. Map-servers listen on 127.0.0.1, starting at the third port plus 10,000. So two ports are needed, three when this host runs map-servers.",
        "mesh-ctl config explain p2p_settings.network.port_range"
      )
    case .failoverTooShort:
      (
        "failover_timeout is shorter than the failover of a crashed node can take with this network.profile, so it would raise false alarms. Increase it or choose a faster profile. After a power loss, a failover can take up to 8 s longer.",
        "mesh-ctl config explain p2p_settings.map_settings.failover_timeout"
      )
    case .moreMinimumThanCopies:
      (
        "min_replication is the smallest set of hosts that must hold a write before it counts; replication_factor is how many replicas are wanted. The first cannot be larger than the second.",
        "mesh-ctl config explain p2p_settings.map_settings.min_replication"
      )
    case .incomplete:
      ("Another setting needs this one. The message names both.", MessageCode.show)
    case .copyMissing:
      (
        "With fewer hosts than min_replication everything works, but there are fewer replicas than asked for: with one host there is one, until a second host joins.",
        "mesh-ctl members"
      )
    case .fewerPortsThanServers:
      (
        "Each map-server listens on a port of its own, from the third of port_range (plus 10,000). There are more map-servers than ports, so the last ones cannot start.",
        "mesh-ctl config explain p2p_settings.network.port_range"
      )
    case .sharedSetting:
      (
        "A value from `mesh-ctl config set` replaces the one in each host's own file. A shared value waits if it is invalid, or does not fit another shared value or the host's own settings. The host uses its own value meanwhile. All other shared values apply, and `mesh-ctl status` names those that wait.",
        "mesh-ctl config show --origin"
      )
    case .moreConnectionsThanFiles:
      (
        "Each connection needs an open file, and the limit of this process is lower than max_connections with what the node needs itself. Raise the limit (LimitNOFILE= in the unit, ulimit -n in a shell) or lower max_connections.",
        "mesh-ctl config explain p2p_settings.network.max_connections"
      )
    case .badPeerLine:
      (
        "A line of a bootstrap list has three words: the peer's name, its address with port, and its public key, as a welcome line carries them. A comment starts with #.",
        "mesh-ctl doctor"
      )
    case .badPeerName:
      (
        "A host's name has 1 to 31 small letters, digits or hyphens, as in its certificate.",
        "mesh-ctl members"
      )
    case .badPeerAddress:
      (
        "The address of a peer is 192.0.2.1:7000, [2001:db8::1]:7000 or name.example.org:7000. A name is looked up again whenever the peer is called.",
        "mesh-ctl doctor"
      )
    case .badPeerKey:
      (
        "The public key of a host is 64 bytes: 86 characters of base64url (letters, digits, `-` and `_`) without `=` at the end. It must be copied whole: a peer is trusted by this key alone, and a peer without one is never called.",
        "mesh-ctl doctor"
      )
    case .peerTwice:
      (
        "A peer is listed twice, or one name has two keys. A peer with two addresses may have two lines with the same name and key.",
        "mesh-ctl doctor"
      )
    case .tooManyPeers:
      ("A bootstrap list has at most 64 lines with peers; three are enough for any mesh.", "mesh-ctl doctor")
    }
  }
}
