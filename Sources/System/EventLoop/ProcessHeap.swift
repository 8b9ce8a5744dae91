import UVShim

/// The C library keeps freed memory for later use.
package enum ProcessHeap {
  /// Call before threads start. A thread's own heap would keep up to 64 MiB that `release` cannot reach.
  package static func shareBetweenThreads() { uvshim_share_heap() }

  /// Gives the free pages back to the kernel. Doing so at each `free` would make a burst pay for its pages many times.
  package static func release() { uvshim_release_free_heap() }
}
