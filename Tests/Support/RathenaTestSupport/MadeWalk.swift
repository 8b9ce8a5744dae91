import Wire

extension Made {
  /// 09fd, which everybody in sight of a walking unit gets.
  static func walk(_ unit: Int) -> [UInt8] {
    written(114) {
      $0.append([0xfd, 0x09, 114, 0, 0])
      $0.u32(UInt32(unit))
      $0.zeros(105)
    }
  }
}
