import UVShim

/// Memory that the program has freed, and that the C library still holds.
package enum FreeHeap {
  /// Call at the start. After one large file, glibc would otherwise keep up to 64 MiB for each thread.
  package static func limit() { uvshim_limit_free_heap(1 << 20) }

  /// Also gives back the free pages between blocks that are in use.
  package static func release() { uvshim_release_free_heap() }
}
