extension FrameTable {
  /// Packets of the clients of one date (PACKETVER, as 20211103), or nil: lengths differ from date to date, and a near one
  /// would cut a stream in wrong places.
  package static func client(date: Int) -> FrameTable? {
    switch date {
    case 2018_06_20: client20180620
    case 2018_11_14: client20181114
    case 2020_04_01: client20200401
    case 2020_09_02: client20200902
    case 2021_11_03, 2021_11_17: client20211103
    case 2022_04_06: client20220406
    case 2024_05_16: client20240516
    case 2025_05_28, 2025_06_04, 2025_07_16, 2025_07_17: client20250528
    default: nil
    }
  }

  package static let clientDates = [
    2018_06_20, 2018_11_14, 2020_04_01, 2020_09_02, 2021_11_03, 2021_11_17, 2022_04_06, 2024_05_16, 2025_05_28,
    2025_06_04, 2025_07_16, 2025_07_17,
  ]

  // What rAthena sends and handles at these dates beyond the nearest public table, as `BuildProbe` measures it. Dates
  // share a table when no PACKETVER condition lies between them. Raise `BuildProbe.revision` after a change.
  private static let client20180620: FrameTable? = client20181114?.overridden(by: [0x0210: 22])
  private static let client20220406: FrameTable? = client20211103?.overridden(by: [
    0x02f7: 47, 0x0baf: 16, 0x0bb0: 9, 0x0bb1: 3,
  ])
  private static let client20240516: FrameTable? = client20220406?.overridden(by: [
    0x0bb5: 10, 0x0bbe: 6, 0x0bdd: -1, 0x0be2: 137, 0x0be9: 6, 0x0bf3: -1, 0x0bf5: 6, 0x0bf7: -1, 0x0c0b: 18, 0x0c0c: 4,
  ])
  private static let client20250528: FrameTable? = client20240516?.overridden(by: [0x0c22: 12])
}
