/* libmeshclient carries a game client's map connection to an athena-mesh door, and continues the session at another
 * door when that one fails. No function starts a thread, and only mesh_connection_process waits for the network.
 * Use a MeshClient and its connections from one thread at a time. Paths and messages are UTF-8. */
#ifndef MESHCLIENT_H
#define MESHCLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#if defined(MESH_BUILDING_DLL)
#define MESH_API __declspec(dllexport)
#elif defined(__GNUC__) && !defined(_WIN32)
#define MESH_API __attribute__((visibility("default")))
#else
#define MESH_API
#endif

#ifdef __cplusplus
extern "C" {
#endif

enum {
  MESH_KEY_SIZE = 32,
  MESH_KEY_LIMIT = 16,
  MESH_SOCKET_LIMIT = 7,
  MESH_DOOR_LIMIT = 9,
  MESH_FILE_PATH_SIZE = 256,
  MESH_MAP_CELL_LIMIT = 512 * 512,
  MESH_LARGE_MAP_CELL_LIMIT = 1024 * 1024,
  MESH_TRANSFER_PACKET_LIMIT = 256
};

typedef struct MeshClient MeshClient;
typedef struct MeshConnection MeshConnection;
typedef struct MeshFileCheck MeshFileCheck;

typedef struct {
  uint8_t ip[4];
  uint16_t port;
} MeshAddress;

/* Reads "a.b.c.d:port". */
MESH_API bool mesh_address_parse(const char *text, MeshAddress *address);

/* ---- Client: the world and the cache, which all connections share ---- */

typedef enum { MESH_INFO, MESH_WARNING, MESH_ERROR } MeshLevel;

/* Must not call the library. */
typedef void (*MeshLog)(void *context, MeshLevel level, const char *message);

typedef struct {
  const uint8_t *operator_keys; /* Ed25519 public keys, one after another. Without any, nothing is downloaded. */
  size_t operator_key_count;    /* At most MESH_KEY_LIMIT */
  const char *cache_dir;        /* NULL: maps are not downloaded, and the world is kept in memory only */
  uint64_t cache_limit;         /* Bytes; 0 means 32 MiB */
  MeshLog log;                  /* May be NULL */
  void *log_context;
} MeshOptions;

typedef struct {
  uint64_t version; /* 0 until a world is verified */
  bool has_catalogue;
  size_t file_count;
  char support_contact[256];
  uint32_t maps_downloaded;
  uint32_t damaged_objects; /* Downloads and cache files that failed verification */
} MeshWorldStatus;

/* Copies the options. Returns NULL if they are invalid, or if memory, libsodium or Winsock is unavailable. */
MESH_API MeshClient *mesh_client_new(const MeshOptions *options);
/* Free the client's connections first. */
MESH_API void mesh_client_free(MeshClient *client);
MESH_API void mesh_client_world(const MeshClient *client, MeshWorldStatus *status);
/* Reads a verified map from the cache: one byte per cell at x + y * width, into `capacity` bytes.
 * Returns false if the map does not fit; MESH_LARGE_MAP_CELL_LIMIT bytes hold every map. Also returns false if it is
 * not cached: call mesh_connection_request_map and try again later. */
MESH_API bool mesh_client_read_map_into(MeshClient *client, const char *name, uint8_t *cells, size_t capacity,
                                        uint16_t *width, uint16_t *height);
/* The same with a capacity of MESH_MAP_CELL_LIMIT, which holds every map that stock rAthena loads. */
MESH_API bool mesh_client_read_map(MeshClient *client, const char *name, uint8_t *cells, uint16_t *width,
                                   uint16_t *height);

/* ---- Connection: one session on the map-servers ---- */

/* The last three states are final. Received bytes can still be read in them. */
typedef enum { MESH_CONNECTING, MESH_CONNECTED, MESH_RESUMING, MESH_TRANSFER, MESH_CLOSED, MESH_FAILED } MeshState;

typedef enum { MESH_QUALITY_UNKNOWN, MESH_QUALITY_GOOD, MESH_QUALITY_FAIR, MESH_QUALITY_POOR } MeshQuality;

typedef struct {
  MeshState state;
  bool direct;      /* The server has no tunnels, so this is an ordinary game connection. */
  bool resumable;   /* The session has a usable ticket. */
  bool downloading; /* A world or a map is still wanted. */
  MeshAddress door; /* In MESH_TRANSFER, the next door */
  uint64_t door_host, spare_host, map_host; /* 0 if there is none */
  char map[17];
  uint32_t round_trip_us, jitter_us;
  uint32_t longest_silence_ms; /* Within the last 10 to 20 s */
  MeshQuality quality;
  uint32_t resumes;
  uint64_t bytes_sent, bytes_received;
  char error[160]; /* The cause of MESH_FAILED */
} MeshStatus;

typedef struct {
  uint64_t host;
  MeshAddress address;
  uint32_t round_trip_us; /* 0 if not measured */
} MeshDoor;

typedef struct {
  intptr_t handle; /* A file descriptor, or a SOCKET on Windows */
  bool read, write;
} MeshSocket;

/* Starts connecting to the map address that the char-server sent. Returns NULL without memory. */
MESH_API MeshConnection *mesh_connection_open(MeshClient *client, MeshAddress door);
/* Ends the session. Keep processing until mesh_connection_sockets returns 0 (at most 2 s) to deliver the last bytes. */
MESH_API void mesh_connection_close(MeshConnection *connection);
MESH_API void mesh_connection_free(MeshConnection *connection);

/* Does the pending work, after waiting up to wait_ms for some. Call it with 0 once a frame, or whenever one of
 * mesh_connection_sockets is ready or mesh_connection_timeout has passed. Keep calling it while a map loads,
 * because a door closes a tunnel that is silent for 45 s. */
MESH_API MeshState mesh_connection_process(MeshConnection *connection, int wait_ms);
MESH_API size_t mesh_connection_sockets(const MeshConnection *connection, MeshSocket sockets[MESH_SOCKET_LIMIT]);
/* Milliseconds until the next timer. */
MESH_API int mesh_connection_timeout(const MeshConnection *connection);

/* Returns the number of bytes accepted, which is at most mesh_connection_send_space. */
MESH_API size_t mesh_connection_send(MeshConnection *connection, const void *bytes, size_t size);
MESH_API size_t mesh_connection_send_space(const MeshConnection *connection);
/* Returns 0 if nothing is waiting. */
MESH_API size_t mesh_connection_receive(MeshConnection *connection, void *bytes, size_t capacity);

/* In MESH_TRANSFER, writes the game's change-server packet with `address` in it and returns its size; otherwise 0.
 * The game logs in again, on a new connection to MeshStatus.door. */
MESH_API size_t mesh_connection_transfer_packet(const MeshConnection *connection, MeshAddress address,
                                                uint8_t packet[MESH_TRANSFER_PACKET_LIMIT]);

MESH_API void mesh_connection_status(const MeshConnection *connection, MeshStatus *status);
/* The doors at which the session can continue. */
MESH_API size_t mesh_connection_doors(const MeshConnection *connection, MeshDoor doors[MESH_DOOR_LIMIT]);
/* Starts moving the session to one of those doors. The session stays where it is if that door declines. */
MESH_API bool mesh_connection_move(MeshConnection *connection, uint64_t host);
/* Sends the quality report within a second, ahead of its 10 s schedule. */
MESH_API void mesh_connection_report(MeshConnection *connection);
/* Queues a map for the cache. Returns false if the world has no such map, there is no cache, or 64 are queued. */
MESH_API bool mesh_connection_request_map(MeshConnection *connection, const char *name);

/* ---- File check: compares the game's files with the world's catalogue ---- */

typedef enum {
  MESH_FILE_UNCHECKED,
  MESH_FILE_INTACT,
  MESH_FILE_DIFFERENT,
  MESH_FILE_MISSING,
  MESH_FILE_UNREADABLE,
  MESH_FILE_OUTSIDE /* The path or a link leads out of the game folder. The file is not read. */
} MeshFileState;

/* Returns NULL if the client has no catalogue that lists files, or without memory. */
MESH_API MeshFileCheck *mesh_file_check_new(const MeshClient *client, const char *game_dir);
MESH_API void mesh_file_check_free(MeshFileCheck *check);
/* Opens one file or hashes 64 KiB, and returns false when all are done. It may run on another thread than the client.
 */
MESH_API bool mesh_file_check_step(MeshFileCheck *check);
/* Starts again, skipping intact files whose size and time are unchanged. Returns false if the client's world now lists
 * other files, which need a new check. */
MESH_API bool mesh_file_check_restart(MeshFileCheck *check, const MeshClient *client);
/* Gives the result for one listed file. Returns false after the last. */
MESH_API bool mesh_file_check_file(const MeshFileCheck *check, size_t index, char path[MESH_FILE_PATH_SIZE],
                                   MeshFileState *state);
/* Makes a finished check part of the client's reports, and returns the number of files that are not intact. */
MESH_API size_t mesh_file_check_report(const MeshFileCheck *check, MeshClient *client);

#ifdef __cplusplus
}
#endif
#endif
