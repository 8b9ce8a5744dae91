/* Non-blocking TCP sockets and the monotonic clock, on POSIX and Winsock. */
#ifndef MC_NET_H
#define MC_NET_H

#include "meshclient.h"

typedef intptr_t Socket;
#define NO_SOCKET ((Socket)-1)

enum { NET_AGAIN = -1, NET_ERROR = -2, NET_POLL_LIMIT = 1536 };

bool mc_net_start(void);
void mc_net_stop(void);
/* Microseconds; never 0. */
uint64_t mc_now(void);
/* Describes the last failure on this thread. */
const char *mc_net_error(void);

/* These three return NO_SOCKET on failure. */
Socket mc_net_connect(MeshAddress address);
/* Replaces port 0 with the port that the system chose. */
Socket mc_net_listen(MeshAddress *address);
Socket mc_net_accept(Socket listener);
/* Call once a connecting socket is writable. */
bool mc_net_is_connected(Socket socket);

/* Both return a count, NET_AGAIN or NET_ERROR. Reading returns 0 at the end of the stream. */
long mc_net_read(Socket socket, void *bytes, size_t capacity);
long mc_net_write(Socket socket, const void *bytes, size_t size);
void mc_net_end_writing(Socket socket);
/* Makes closing discard the bytes that have not been delivered. */
void mc_net_discard_on_close(Socket socket);
/* Sets the socket to NO_SOCKET, which it may already be. */
void mc_net_close(Socket *socket);

/* Waits, and leaves only the `read` and `write` flags that are ready. A failed socket is ready for both. */
void mc_net_poll(MeshSocket *sockets, size_t count, int wait_ms);
/* Blocks. Returns the number of IPv4 addresses written, without ports. */
size_t mc_net_resolve(const char *name, MeshAddress *addresses, size_t limit);

#endif
