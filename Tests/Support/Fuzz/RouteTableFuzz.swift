import NodeCore

func fuzzRouteTable(_ bytes: UnsafeRawBufferPointer) {
  precondition(!RouteTable.gateways(in: String(decoding: bytes, as: UTF8.self)).contains(0), "0.0.0.0 is no gateway")
}
