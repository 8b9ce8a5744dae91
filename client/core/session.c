#include "core/session.h"

#include <stdio.h>
#include <string.h>

static const uint64_t CONNECT_TIMEOUT = 10 * SECOND;
static const uint64_t WELCOME_TIMEOUT = 8 * SECOND;
static const uint64_t RESUME_TIMEOUT = 60 * SECOND; /* rAthena waits as long for a silent client. */
static const uint64_t STALL_PATIENCE = 10 * SECOND; /* TCP retransmits seldom after an outage. */
static const uint64_t CLOSE_TIMEOUT = 2 * SECOND;
/* A game stops reading while it loads a map. Beyond this, TCP holds the door back. */
enum { INBOX_LIMIT = 1 << 20 };
/* One refusal is not final: that door may lack the ticket's key after a restart, or may lie. */
enum { REFUSAL_LIMIT = 3 };

static Tunnel *find(const Session *session, Role role) { return mc_pool_find(&session->pool, role); }
static bool has_started(const Session *session) { return session->stream.sent > 0; }
bool mc_session_has_ended(const Session *session) { return session->status.state >= MESH_TRANSFER; }

void mc_session_init(Session *session, MeshAddress door, const uint8_t seed[SEED_SIZE], Log log, uint64_t now) {
  *session = (Session){.log = log, .status = {.state = MESH_CONNECTING, .door = door}};
  mc_stream_init(&session->stream, seed, session->pool.public_key);
  mc_write_hello(&mc_pool_open(&session->pool, ROLE_MAIN, door, now)->out, session->pool.public_key);
}

void mc_session_free(Session *session) {
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) mc_tunnel_close(&session->pool.tunnels[i]);
  mc_stream_free(&session->stream);
  mc_buffer_free(&session->inbox);
  mc_buffer_free(&session->held);
  mc_buffer_free(&session->transfer_packet);
}

/* ---- Ending ---- */

static void finish(Session *session, MeshState state, uint64_t now) {
  session->status.state = state;
  session->ended_at = now;
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
    if (session->pool.tunnels[i].role != ROLE_CLOSING) mc_tunnel_close(&session->pool.tunnels[i]);
  }
}

static void fail(Session *session, const char *problem, const char *cause, uint64_t now) {
  snprintf(session->status.error, sizeof session->status.error, "%s %s: %s.", problem,
           mc_address_text(session->status.door).text, cause);
  mc_log(&session->log, MESH_ERROR, "%s", session->status.error);
  finish(session, MESH_FAILED, now);
}

void mc_session_close(Session *session, uint64_t now) {
  if (mc_session_has_ended(session)) return;
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
    Tunnel *tunnel = &session->pool.tunnels[i];
    if (tunnel->role != ROLE_MAIN && !mc_tunnel_awaits_answer(tunnel)) continue;
    if (!session->status.direct) mc_write_bye(&tunnel->out);
    tunnel->role = ROLE_CLOSING;
  }
  finish(session, MESH_CLOSED, now);
}

/* ---- Game bytes ---- */

size_t mc_session_send_space(const Session *session) {
  if (mc_session_has_ended(session)) return 0;
  /* Before the welcome, everything must fit the history, to be sent again without a tunnel. */
  uint64_t used = session->status.state == MESH_RESUMING     ? session->held.size
                  : session->status.state == MESH_CONNECTING ? session->stream.sent
                                                             : find(session, ROLE_MAIN)->out.size;
  return (size_t)(BACKLOG_LIMIT - mc_min(used, BACKLOG_LIMIT));
}

static void transmit(Session *session, const uint8_t *bytes, size_t size) {
  Tunnel *main = find(session, ROLE_MAIN);
  if (session->status.direct) mc_buffer_append(&main->out, bytes, size);
  else mc_write_data(&main->out, bytes, size);
  mc_stream_record_sent(&session->stream, bytes, size);
}

size_t mc_session_send(Session *session, const uint8_t *bytes, size_t size) {
  size = (size_t)mc_min(size, mc_session_send_space(session));
  if (size == 0) return 0;
  if (session->status.state == MESH_RESUMING) mc_buffer_append(&session->held, bytes, size);
  else transmit(session, bytes, size);
  return size;
}

static void deliver(Session *session, const uint8_t *bytes, size_t size) {
  mc_buffer_append(&session->inbox, bytes, size);
  session->stream.received += size;
}

/* ---- Resuming ---- */

static void begin_resume(Session *session, uint64_t now) {
  session->status.state = MESH_RESUMING;
  session->lost_at = session->next_attempt_at = now;
  session->declined_at = 0;
  mc_pool_begin_resume(&session->pool, now);
}

static void continue_playing(Session *session, uint64_t now) {
  session->status.state = MESH_CONNECTED;
  mc_quality_note_silence(&session->quality, now - session->heard_at);
  session->heard_at = now;
  transmit(session, mc_buffer_bytes(&session->held), session->held.size);
  mc_buffer_consume(&session->held, session->held.size);
}

static void resumed(Session *session, Tunnel *tunnel, uint64_t now) {
  mc_pool_close_all(&session->pool, ROLE_MAIN);
  tunnel->role = ROLE_MAIN;
  mc_pool_close_all(&session->pool, ROLE_CANDIDATE);
  mc_pool_close_all(&session->pool, ROLE_STALLED);
  session->status.door = tunnel->address;
  session->status.door_host = tunnel->host;
  session->status.resumes++;
  mc_log(&session->log, MESH_INFO, "Resumed at door " MC_HOST " (%s) after %" PRIu64 " ms.", tunnel->host,
         mc_address_text(tunnel->address).text, (now - session->lost_at) / MILLISECOND);
  continue_playing(session, now);
}

/* The pause is also when the old tunnel is read again. */
static void pause_attempts(Session *session, uint64_t now) {
  session->next_attempt_at = now + (now - session->lost_at < 3 * SECOND ? 200 * MILLISECOND : SECOND);
}

static void tick_resume(Session *session, uint64_t now) {
  const char *obstacle = mc_stream_is_resumable(&session->stream) ? session->refusal : "the session cannot be resumed";
  /* An answer shows that the player's network works, so a tunnel that stays silent after it has lost its door. */
  if (session->declined_at != 0 && now - session->declined_at >= STALL_PATIENCE) {
    mc_pool_close_all(&session->pool, ROLE_STALLED);
  }
  bool is_hopeless = obstacle && !find(session, ROLE_MAIN) && !mc_pool_awaits_answer(&session->pool);
  if (is_hopeless || now - session->lost_at >= RESUME_TIMEOUT) {
    fail(session, "Lost the door at", obstacle ? obstacle : "no door resumed the session within 60 s", now);
    return;
  }
  Tunnel *spare = find(session, ROLE_SPARE);
  if (obstacle || !spare || find(session, ROLE_CANDIDATE) || now < session->next_attempt_at) return;
  spare->role = ROLE_CANDIDATE;
  session->pool.wanted_host = 0;
  mc_stream_write_resume(&session->stream, spare->challenge, &spare->out);
  spare->pinged_at = 0;
  mc_tunnel_heard(spare, now);
  mc_tunnel_ping(spare, true, now);
}

bool mc_session_move(Session *session, uint64_t host) {
  if (session->status.state != MESH_CONNECTED || session->status.direct) return false;
  if (host == session->status.door_host) return true;
  if (!mc_stream_is_resumable(&session->stream) || !mc_pool_lists(&session->pool, host)) return false;
  session->pool.wanted_host = host;
  return true;
}

/* ---- Tunnels that open and close ---- */

static void connect_directly(Session *session, Tunnel *tunnel, uint64_t now) {
  mc_tunnel_close(tunnel);
  session->status.direct = true;
  mc_log(&session->log, MESH_WARNING,
         "The server at %s offers no tunnel. Connecting directly: if that machine fails, the game disconnects.",
         mc_address_text(session->status.door).text);
  tunnel = mc_pool_open(&session->pool, ROLE_MAIN, session->status.door, now);
  mc_buffer_append(&tunnel->out, mc_buffer_bytes(&session->stream.history), session->stream.history.size);
}

void mc_session_connected(Session *session, Tunnel *tunnel, uint64_t now) {
  tunnel->connected = true;
  mc_tunnel_heard(tunnel, now);
  if (tunnel->role == ROLE_MAIN && session->status.direct) session->status.state = MESH_CONNECTED;
}

static void lose_main(Session *session, Tunnel *tunnel, const char *cause, uint64_t now) {
  if (!tunnel->connected) {
    fail(session, "Cannot reach the door at", cause, now);
  } else if (session->status.direct) {
    finish(session, MESH_CLOSED, now);
  } else if (!tunnel->welcomed) {
    connect_directly(session, tunnel, now);
  } else if (!mc_stream_is_resumable(&session->stream)) {
    fail(session, "Lost the door at", cause, now);
  } else {
    if (session->status.state == MESH_CONNECTED) {
      mc_log(&session->log, MESH_WARNING, "Lost door " MC_HOST ": %s. Resuming the session.", tunnel->host, cause);
      begin_resume(session, now);
    }
    mc_tunnel_close(tunnel);
  }
}

void mc_session_disconnected(Session *session, Tunnel *tunnel, const char *cause, uint64_t now) {
  if (tunnel->role == ROLE_MAIN) {
    lose_main(session, tunnel, cause, now);
    return;
  }
  if (mc_tunnel_awaits_answer(tunnel)) {
    mc_log(&session->log, MESH_WARNING, "Could not resume at door " MC_HOST ": %s.", tunnel->host, cause);
    session->next_attempt_at = now;
  }
  mc_pool_failed(&session->pool, tunnel, now);
}

static const char *describe_end(uint8_t reason) {
  switch (reason) {
  case END_REFUSED: return "the session's ticket was refused";
  case END_NOT_NOW: return "the door cannot serve the session now";
  case END_VIOLATION: return "the client broke a rule or a limit of the server";
  case END_FULL: return "the door is full";
  default: return "the door gave a reason that this version does not know";
  }
}

static void handle_end(Session *session, Tunnel *tunnel, uint8_t reason, uint64_t now) {
  bool is_main = tunnel->role == ROLE_MAIN, is_answer = mc_tunnel_awaits_answer(tunnel);
  if (reason == END_OVER && (is_main || is_answer)) {
    finish(session, MESH_CLOSED, now);
  } else if (is_main && !(reason == END_NOT_NOW && tunnel->welcomed)) {
    fail(session, "Disconnected by the door at", describe_end(reason), now);
  } else if (is_answer) {
    pause_attempts(session, now);
    mc_pool_declined(&session->pool, tunnel, now);
    if (reason == END_VIOLATION || (reason == END_REFUSED && ++session->refusals >= REFUSAL_LIMIT)) {
      session->refusal = describe_end(reason);
    }
    /* After a refusal, the silent tunnel may be the one that has the session. */
    if (session->declined_at == 0 && reason != END_REFUSED) session->declined_at = now;
  } else {
    mc_session_disconnected(session, tunnel, describe_end(reason), now);
  }
}

/* ---- Frames ---- */

/* Both return the door's fault, or NULL. */
static const char *handle_session_frame(Session *session, const Frame *frame, uint64_t now) {
  switch (frame->kind) {
  case FRAME_TICKET:
    if (!mc_stream_take_ticket(&session->stream, frame)) return "it acknowledged bytes that were never sent";
    session->refusal = NULL;
    session->refusals = 0;
    deliver(session, frame->rest.next, frame->rest.left);
    break;
  case FRAME_DATA: deliver(session, frame->rest.next, frame->rest.left); break;
  case FRAME_TRANSFER:
    mc_buffer_append(&session->transfer_packet, frame->rest.next, frame->rest.left);
    session->status.door = frame->next_door;
    finish(session, MESH_TRANSFER, now);
    break;
  case FRAME_DOORS: mc_pool_list_doors(&session->pool, frame->doors.list, frame->doors.count); break;
  case FRAME_PLACE:
    session->status.map_host = frame->place.host;
    snprintf(session->status.map, sizeof session->status.map, "%.*s", (int)strcspn(frame->place.map, "."),
             frame->place.map);
    break;
  default: break;
  }
  return NULL;
}

static const char *handle_frame(Session *session, Tunnel *tunnel, const Frame *frame, uint64_t now) {
  if (frame->kind == FRAME_END) {
    handle_end(session, tunnel, frame->reason, now);
  } else if (!tunnel->welcomed) {
    if (frame->kind != FRAME_WELCOME) return NULL;
    if (tunnel->host != 0 && tunnel->host != frame->welcome.host) return "another host answered";
    tunnel->welcomed = true;
    tunnel->host = frame->welcome.host;
    memcpy(tunnel->challenge, frame->welcome.challenge, CHALLENGE_SIZE);
    if (tunnel->role != ROLE_MAIN) return NULL;
    session->status.state = MESH_CONNECTED;
    session->status.door_host = tunnel->host;
  } else if (frame->kind == FRAME_PONG) {
    mc_tunnel_pong(tunnel, frame->token, now);
  } else if (frame->kind == FRAME_WORLD) {
    tunnel->world = frame->world;
  } else if (frame->kind == FRAME_OBJECT) {
    tunnel->fetching = false;
    if (session->on_object) session->on_object(session->object_context, tunnel, frame, now);
  } else if (tunnel->role == ROLE_MAIN) {
    return handle_session_frame(session, frame, now);
  } else if (mc_tunnel_awaits_answer(tunnel)) {
    if (frame->kind == FRAME_RESUMED) resumed(session, tunnel, now);
    else if (frame->kind == FRAME_DOORS || frame->kind == FRAME_PLACE) return handle_session_frame(session, frame, now);
    else if (frame->kind == FRAME_DATA || frame->kind == FRAME_TICKET) return "it sent game bytes before resuming";
  }
  return NULL;
}

static void read_frames(Session *session, Tunnel *tunnel, uint64_t now) {
  uint32_t serial = tunnel->serial;
  Reader input = mc_reader(mc_buffer_bytes(&tunnel->in), tunnel->in.size);
  Frame frame;
  DecodeResult result;
  while ((result = mc_frame_decode(&input, &frame)) != DECODE_INCOMPLETE) {
    const char *fault =
        result == DECODE_FRAME ? handle_frame(session, tunnel, &frame, now) : "it sent a malformed frame";
    if (fault) mc_session_disconnected(session, tunnel, fault, now);
    if (tunnel->serial != serial) return;
  }
  mc_buffer_consume(&tunnel->in, tunnel->in.size - input.left);
}

/* The count of received bytes in a pending `resume` must stay true, so the old tunnel waits for the answer. */
bool mc_session_wants_input(const Session *session, const Tunnel *tunnel) {
  return tunnel->role != ROLE_MAIN || (session->inbox.size < INBOX_LIMIT && !mc_pool_awaits_answer(&session->pool));
}

void mc_session_input(Session *session, Tunnel *tunnel, const uint8_t *bytes, size_t size, uint64_t now) {
  if (tunnel->role == ROLE_CLOSING) return;
  if (session->status.direct) {
    deliver(session, bytes, size);
    return;
  }
  mc_tunnel_heard(tunnel, now);
  if (tunnel->role == ROLE_MAIN) {
    if (session->status.state == MESH_RESUMING) {
      mc_log(&session->log, MESH_INFO, "Continuing at door " MC_HOST ", which answers.", tunnel->host);
      continue_playing(session, now);
    }
    if (tunnel->welcomed) mc_quality_note_silence(&session->quality, now - session->heard_at);
    session->heard_at = now;
  }
  mc_buffer_append(&tunnel->in, bytes, size);
  read_frames(session, tunnel, now);
}

/* ---- Timers ---- */

static void tick_connected(Session *session, Tunnel *main, uint64_t now) {
  const Tunnel *spare = find(session, ROLE_SPARE);
  if (!mc_session_wants_input(session, main)) {
    mc_tunnel_heard(main, now);
    session->heard_at = now;
  }
  if (mc_tunnel_is_silent(main, has_started(session), now)) {
    if (!has_started(session)) {
      fail(session, "Lost the door at", "it does not answer", now);
      return;
    }
    mc_log(&session->log, MESH_WARNING, "Door " MC_HOST " does not answer.", main->host);
    begin_resume(session, now);
  } else if (spare && spare->host == session->pool.wanted_host) {
    begin_resume(session, now);
  } else if (has_started(session) && mc_quality_take_report(&session->quality, now)) {
    MeshStatus status;
    mc_session_status(session, &status);
    mc_write_report(&main->out, &status, &session->files);
  }
}

static bool is_out_of_memory(const Session *session) {
  bool failed = session->inbox.failed || session->held.failed || session->stream.history.failed;
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
    failed |= session->pool.tunnels[i].in.failed || session->pool.tunnels[i].out.failed;
  }
  return failed;
}

void mc_session_tick(Session *session, uint64_t now) {
  Tunnel *main = find(session, ROLE_MAIN), *candidate = find(session, ROLE_CANDIDATE);
  if (mc_session_has_ended(session)) {
    if (now - session->ended_at >= CLOSE_TIMEOUT) mc_pool_close_all(&session->pool, ROLE_CLOSING);
  } else if (is_out_of_memory(session)) {
    fail(session, "Closed the connection to", "out of memory", now);
  } else if (session->status.state == MESH_CONNECTING) {
    uint64_t limit = main->connected ? WELCOME_TIMEOUT : CONNECT_TIMEOUT;
    if (now - main->opened_at >= limit) lose_main(session, main, "it does not answer", now);
  } else if (!session->status.direct) {
    for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
      Tunnel *tunnel = &session->pool.tunnels[i];
      if (tunnel == main || mc_tunnel_awaits_answer(tunnel)) mc_tunnel_ping(tunnel, has_started(session), now);
    }
    if (candidate && mc_tunnel_is_silent(candidate, true, now)) {
      mc_pool_stall(&session->pool, candidate, now);
      session->declined_at = 0;
    }
    if (session->status.state == MESH_CONNECTED) tick_connected(session, main, now);
    if (has_started(session)) mc_pool_tick(&session->pool, session->status.state == MESH_RESUMING, now);
    if (session->status.state == MESH_RESUMING) tick_resume(session, now);
  }
}

void mc_session_status(const Session *session, MeshStatus *status) {
  const Tunnel *spare = find(session, ROLE_SPARE);
  *status = session->status;
  status->resumable = !mc_session_has_ended(session) && mc_stream_is_resumable(&session->stream);
  status->spare_host = spare ? spare->host : 0;
  status->bytes_sent = session->stream.sent;
  status->bytes_received = session->stream.received;
  mc_quality_describe(&session->quality, find(session, ROLE_MAIN), status);
}
