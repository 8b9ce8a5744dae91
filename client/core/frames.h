/* The tunnel's frames, as TunnelRequest.swift and TunnelReply.swift in Sources/Rathena/Door/Tunnel define them. */
#ifndef MC_FRAMES_H
#define MC_FRAMES_H

#include "core/bytes.h"

enum {
  HASH_SIZE = 32,
  CHALLENGE_SIZE = 16,
  SIGNATURE_SIZE = 64,
  TICKET_LIMIT = 512,
  LISTED_DOOR_LIMIT = 8,
  TRANSFER_ADDRESS_OFFSET = 22
};

typedef enum {
  FRAME_WELCOME = 0x81,
  FRAME_DATA,
  FRAME_PONG,
  FRAME_TICKET,
  FRAME_DOORS,
  FRAME_WORLD,
  FRAME_OBJECT,
  FRAME_RESUMED,
  FRAME_END,
  FRAME_TRANSFER,
  FRAME_PLACE
} FrameKind;

typedef enum { END_OVER = 1, END_REFUSED, END_NOT_NOW, END_VIOLATION, END_FULL } EndReason;
typedef enum { OBJECT_WORLD = 1, OBJECT_MAP } ObjectType;
typedef enum { OBJECT_FOUND, OBJECT_UNKNOWN, OBJECT_RATE_LIMITED } ObjectStatus;
typedef enum { FILES_UNCHECKED, FILES_PASSED, FILES_FAILED } FileVerdict;

typedef struct {
  uint64_t version;
  uint8_t root[HASH_SIZE];
} WorldMark;

typedef struct {
  uint8_t type;
  uint8_t hash[HASH_SIZE];
} ObjectName;

/* A frame from a door. Its pointers refer to the decoded bytes. */
typedef struct {
  uint8_t kind;
  Reader rest; /* Game bytes, or the object */
  union {
    struct { uint64_t host; uint8_t challenge[CHALLENGE_SIZE]; } welcome;
    uint64_t token;
    struct { uint64_t acknowledged; const uint8_t *bytes; size_t size; } ticket;
    struct { size_t count; MeshDoor list[LISTED_DOOR_LIMIT]; } doors;
    WorldMark world;
    struct { ObjectName name; uint8_t status; } object;
    uint8_t reason;
    MeshAddress next_door;
    struct { uint64_t host; char map[17]; } place;
  };
} Frame;

typedef struct {
  FileVerdict verdict;
  size_t differing;
  uint64_t world_version;
} FileReport;

typedef enum { DECODE_FRAME, DECODE_INCOMPLETE, DECODE_MALFORMED } DecodeResult;

/* Advances `input` only past a complete frame. */
DecodeResult mc_frame_decode(Reader *input, Frame *frame);

/* Includes the bytes that open a tunnel. */
void mc_write_hello(Buffer *out, const uint8_t public_key[MESH_KEY_SIZE]);
void mc_write_data(Buffer *out, const uint8_t *bytes, size_t size);
void mc_write_ping(Buffer *out, uint64_t token);
void mc_write_resume(Buffer *out, Reader ticket, const uint8_t signature[SIGNATURE_SIZE], uint64_t received,
                     Reader backlog);
void mc_write_fetch(Buffer *out, const ObjectName *name);
void mc_write_report(Buffer *out, const MeshStatus *status, const FileReport *files);
void mc_write_bye(Buffer *out);

#endif
