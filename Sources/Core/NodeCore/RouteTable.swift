/// Reads Linux's IPv4 routing table, /proc/net/route.
package enum RouteTable {
  /// The gateways of all routes. Lines that are not routes, such as the heading, are skipped.
  package static func gateways(in text: String) -> [UInt32] {
    let gateways = text.split(separator: "\n").compactMap { line in
      // The third column is the address in network order, printed as a native integer.
      line.split(separator: "\t").dropFirst(2).first.flatMap { UInt32($0, radix: 16) }.map(UInt32.init(bigEndian:))
    }
    return Set(gateways).subtracting([0]).sorted()
  }
}
