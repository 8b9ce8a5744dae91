// Cannot include UVShim.h: libuv's header brings the C library's `struct tcp_info`, which lacks the segment count.
#include "include/UVShimQuality.h"

#include <errno.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

int uvshim_read_tcp_quality(int fd, uvshim_tcp_quality *quality) {
  struct tcp_info info = {0};
  socklen_t length = sizeof info;
  if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length) < 0) return -errno;
  quality->round_trip_microseconds = info.tcpi_rtt;
  quality->segments_sent = info.tcpi_data_segs_out;
  quality->segments_resent = info.tcpi_total_retrans;
  return 0;
}
