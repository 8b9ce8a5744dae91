// Numbers for the sessions that the extension adds to rAthena's. A session's number is a file descriptor.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include "context.hpp"

namespace mesh {

/// For a session without a socket: an open file, which nothing polls, reserves the number. Returns 0 if none is free.
inline int32 reserve_session_number() {
  const int32 fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (fd > 0 && fd < MAXCONN) return fd;
  if (fd >= 0) close(fd);
  return 0;
}

/// Opens a session that never times out, and whose input wakes the main loop. Returns -1 on failure.
inline int32 connect_session(std::uint32_t address, std::uint16_t port, RecvFunc receive, ParseFunc parse) {
  const int32 fd = make_connection(address, port, true, 1);
  if (fd < 0) return fd;
  socket_data& socket = *session[fd];
  socket.flag.server = 1;
  socket.rdata_tick = 0;
  socket.func_recv = receive;
  socket.func_parse = parse;
  return fd;
}

}  // namespace mesh
