#include "connect/checker.h"

#include "connect/display.h"
#include "io/client.h"

enum { NAMED_FILE_LIMIT = 20 };
/* A check this short takes milliseconds, and need not wait for a busy machine to become idle. */
enum { PROMPT_STEPS = 64 };

static void run(void *context) {
  Checker *checker = context;
  for (uint64_t steps = 1; !checker->is_cancelled && mesh_file_check_step(checker->check); steps++) {
    if (steps == PROMPT_STEPS) system_thread_lower_priority();
  }
  checker->is_done = true;
}

static void announce(Checker *checker) {
  static const char *const problems[] = {[MESH_FILE_DIFFERENT] = "differs from the server's version",
                                         [MESH_FILE_MISSING] = "is missing",
                                         [MESH_FILE_UNREADABLE] = "cannot be read",
                                         [MESH_FILE_OUTSIDE] = "leads outside the game folder, and was not read"};
  size_t differing = mesh_file_check_report(checker->check, checker->client), count = 0, named = 0;
  if (checker->has_result && differing == 0 && checker->differing == 0) return;
  checker->has_result = true;
  checker->differing = differing;
  MeshFileState state;
  char path[MESH_FILE_PATH_SIZE];
  for (; mesh_file_check_file(checker->check, count, path, &state); count++) {
    if (problems[state] && named++ < NAMED_FILE_LIMIT) display_say(MESH_WARNING, "%s %s.", path, problems[state]);
  }
  if (differing == 0) {
    display_say(MESH_INFO, "File check passed: %zu of %zu game files are intact.", count, count);
  } else {
    display_say(MESH_ERROR, "File check failed for %zu of %zu game files in %s. Run the server's patcher, or install "
                            "the game again.", differing, count, checker->game_dir);
  }
}

static bool has_new_world(const Checker *checker) {
  const World *world = &checker->client->world;
  return world->mark.version != checker->version || world->network != checker->network;
}

static void start(Checker *checker, const MeshWorldStatus *world) {
  if (has_new_world(checker)) checker->has_result = false;
  if (has_new_world(checker) && world->has_catalogue && world->file_count == 0) {
    display_say(MESH_INFO, "The operator lists no game files, so there is nothing to check.");
  }
  checker->network = checker->client->world.network;
  checker->version = world->version;
  checker->is_wanted = checker->is_done = false;
  if (world->file_count == 0) return;
  if (!checker->check || !mesh_file_check_restart(checker->check, checker->client)) {
    mesh_file_check_free(checker->check);
    checker->check = mesh_file_check_new(checker->client, checker->game_dir);
  }
  if (checker->check) checker->thread = system_thread_start(run, checker);
  if (!checker->thread) display_say(MESH_WARNING, "Not enough memory to check the game files.");
}

void checker_tick(Checker *checker) {
  MeshWorldStatus world;
  mesh_client_world(checker->client, &world);
  if (checker->thread) {
    if (!checker->is_done) return;
    system_thread_join(checker->thread);
    checker->thread = NULL;
    if (!has_new_world(checker)) announce(checker);
  }
  if (world.version == 0) return;
  display_contact(world.support_contact);
  if (checker->is_wanted || has_new_world(checker)) start(checker, &world);
}

void checker_free(Checker *checker) {
  checker->is_cancelled = true;
  if (checker->thread) system_thread_join(checker->thread);
  mesh_file_check_free(checker->check);
}
