#include "tests/model.h"

#include <sodium.h>
#include <string.h>

#include "tests/check.h"

static MeshAddress address_of(size_t door) { return (MeshAddress){{127, 0, 0, 1}, (uint16_t)(door + 1)}; }

void model_start(Model *model) {
  *model = (Model){.now = SECOND, .issues_tickets = true};
  for (size_t i = 0; i < MODEL_DOORS; i++) model->doors[i] = (ModelDoor){.host = i + 1, .round_trip = 20 * MILLISECOND};
  mc_session_init(&model->session, address_of(0), (uint8_t[SEED_SIZE]){7}, (Log){0}, model->now);
  model_send(model, "login");
}

void model_send(Model *model, const char *text) {
  CHECK(mc_session_send(&model->session, (const uint8_t *)text, strlen(text)) == strlen(text));
}

static Buffer *begin(ModelLink *link, FrameKind kind, size_t size) {
  mc_buffer_number(&link->to_client, kind, 1);
  mc_buffer_number(&link->to_client, size, 4);
  return &link->to_client;
}

/* The ticket is the acknowledged count and the number of handovers. */
static void send_ticket(Model *model, ModelLink *link) {
  link->ticket_at = model->now;
  if (!model->issues_tickets) return;
  Buffer *out = begin(link, FRAME_TICKET, 18);
  mc_buffer_number(out, model->stream.size, 8);
  mc_buffer_number(out, 8, 2);
  mc_buffer_number(out, model->stream.size, 4);
  mc_buffer_number(out, model->handovers, 4);
}

static void adopt(Model *model, ModelLink *link) {
  model->owner = link->serial;
  send_ticket(model, link);
  Buffer *out = begin(link, FRAME_DOORS, 1 + 14 * (MODEL_DOORS - 1));
  mc_buffer_number(out, MODEL_DOORS - 1, 1);
  for (size_t i = 0; i < MODEL_DOORS; i++) {
    uint8_t address[6];
    if (&model->doors[i] == link->door) continue;
    mc_put_address(address, address_of(i));
    mc_buffer_number(out, i + 1, 8);
    mc_buffer_append(out, address, sizeof address);
  }
}

static void resume(Model *model, ModelLink *link, Reader body) {
  uint8_t message[13 + CHALLENGE_SIZE + 8] = "mesh-resume/1";
  message[13] = (uint8_t)link->serial;
  CHECK(mc_read_number(&body, 2) == 8);
  memcpy(message + 13 + CHALLENGE_SIZE, body.next, 8);
  size_t acknowledged = (size_t)mc_read_number(&body, 4);
  uint8_t answer = mc_read_number(&body, 4) == model->handovers ? link->door->answer : END_REFUSED;
  CHECK(
      !crypto_sign_verify_detached(mc_read_bytes(&body, 64), message, sizeof message, model->session.pool.public_key));
  size_t received = (size_t)mc_read_number(&body, 8), known = model->stream.size - acknowledged;
  link->door->resumes_asked++;
  link->due_at += link->door->answer_delay;
  if (answer) {
    mc_buffer_number(begin(link, FRAME_END, 1), answer, 1);
    return;
  }
  CHECK(known <= body.left && memcmp(body.next, mc_buffer_bytes(&model->stream) + acknowledged, known) == 0);
  mc_buffer_append(&model->stream, body.next + known, body.left - known);
  model->handovers++;
  begin(link, FRAME_RESUMED, 0);
  adopt(model, link);
  size_t missed = model->stream.size - received;
  mc_buffer_append(begin(link, FRAME_DATA, missed), mc_buffer_bytes(&model->stream) + received, missed);
}

static void handle(Model *model, ModelLink *link, uint8_t kind, Reader body) {
  if (kind == 1) {
    Buffer *out = begin(link, FRAME_WELCOME, 25);
    mc_buffer_number(out, 1, 1);
    mc_buffer_number(out, link->door->host, 8);
    mc_buffer_append(out, (uint8_t[CHALLENGE_SIZE]){(uint8_t)link->serial}, CHALLENGE_SIZE);
  }
  if (kind == 2 && model->owner == 0) adopt(model, link);
  if (kind == 2 && model->owner == link->serial) {
    mc_buffer_append(&model->stream, body.next, body.left);
    mc_buffer_append(begin(link, FRAME_DATA, body.left), body.next, body.left);
  }
  if (kind == 3) mc_buffer_append(begin(link, FRAME_PONG, 8), body.next, 8);
  if (kind == 4) resume(model, link, body);
  if (kind == 6) model->reports++;
}

static void run_door(Model *model, ModelLink *link) {
  Reader input = check_reader(&link->to_door);
  if (input.left > 0 && input.next[0] == 0xff) mc_read_bytes(&input, 8);
  if (link->to_client.size == 0) link->due_at = model->now + link->door->round_trip;
  while (input.left > 0) {
    uint8_t kind = (uint8_t)mc_read_number(&input, 1);
    size_t size = (size_t)mc_read_number(&input, 4);
    CHECK(size <= 66560 && size <= input.left);
    handle(model, link, kind, mc_reader(mc_read_bytes(&input, size), size));
  }
  mc_buffer_free(&link->to_door);
  if (model->owner == link->serial && model->now - link->ticket_at >= SECOND) send_ticket(model, link);
}

static void reset(ModelLink *link) {
  mc_buffer_free(&link->to_door);
  mc_buffer_free(&link->to_client);
  *link = (ModelLink){0};
}

static void step(Model *model, ModelLink *link, Tunnel *tunnel) {
  if (link->serial != tunnel->serial) {
    reset(link);
    link->serial = tunnel->serial;
    if (link->serial) (link->door = &model->doors[tunnel->address.port - 1])->opened++;
  }
  if (!link->serial) return;
  if (link->door->is_dead) mc_session_disconnected(&model->session, tunnel, "dead", model->now);
  if (link->door->is_dead || link->door->is_silent) return;
  if (!tunnel->connected) mc_session_connected(&model->session, tunnel, model->now);
  mc_buffer_append(&link->to_door, mc_buffer_bytes(&tunnel->out), tunnel->out.size);
  mc_buffer_consume(&tunnel->out, tunnel->out.size);
  run_door(model, link);
  if (link->to_client.size == 0 || model->now < link->due_at || !mc_session_wants_input(&model->session, tunnel))
    return;
  size_t size = model->splits_frames ? 1 + check_random((uint32_t)link->to_client.size) : link->to_client.size;
  mc_session_input(&model->session, tunnel, mc_buffer_bytes(&link->to_client), size, model->now);
  mc_buffer_consume(&link->to_client, size);
}

void model_run(Model *model, unsigned milliseconds) {
  for (uint64_t end = model->now + milliseconds * MILLISECOND; model->now < end; model->now += 5 * MILLISECOND) {
    unsigned open = 0;
    for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) step(model, &model->links[i], &model->session.pool.tunnels[i]);
    mc_session_tick(&model->session, model->now);
    for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) open += model->session.pool.tunnels[i].serial != 0;
    if (open > model->most_tunnels) model->most_tunnels = open;
  }
}

MeshStatus model_status(const Model *model) {
  MeshStatus status;
  mc_session_status(&model->session, &status);
  return status;
}

static bool holds(const Buffer *buffer, Reader bytes) {
  return buffer->size == bytes.left && memcmp(mc_buffer_bytes(buffer), bytes.next, bytes.left) == 0;
}

bool model_echoed(const Model *model, Reader bytes) {
  return holds(&model->stream, bytes) && holds(&model->session.inbox, bytes);
}

bool model_has_valid_ticket(const Model *model) {
  Reader handovers = mc_reader(model->session.stream.ticket + 4, 4);
  return mc_read_number(&handovers, 4) == model->handovers;
}

void model_free(Model *model) {
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) reset(&model->links[i]);
  mc_buffer_free(&model->stream);
  mc_session_free(&model->session);
}
