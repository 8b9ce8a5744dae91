#pragma once
#include <stdint.h>

/// The kernel's measurements of a TCP connection. Segments are counted since it opened.
typedef struct {
  uint32_t round_trip_microseconds;
  uint32_t segments_sent;
  uint32_t segments_resent;
} uvshim_tcp_quality;

/// Returns 0, or a negative error number.
int uvshim_read_tcp_quality(int fd, uvshim_tcp_quality *quality);
