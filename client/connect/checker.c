#include "connect/checker.h"

#include "connect/display.h"

enum { NAMED_FILE_LIMIT = 20 };

static void run(void *context) {
  Checker *checker = context;
  system_thread_lower_priority();
  while (!checker->is_cancelled && mesh_file_check_step(checker->check)) continue;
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
  for (const char *path; (path = mesh_file_check_file(checker->check, count, &state)); count++) {
    if (problems[state] && named++ < NAMED_FILE_LIMIT) display_say(MESH_WARNING, "%s %s.", path, problems[state]);
  }
  if (differing == 0) {
    display_say(MESH_INFO, "File check passed: %zu of %zu game files are intact.", count, count);
  } else {
    display_say(MESH_ERROR, "File check failed for %zu of %zu game files in %s. Run the server's patcher, or install "
                            "the game again.", differing, count, checker->game_dir);
  }
}

static void start(Checker *checker, const MeshWorldStatus *world) {
  if (world->version != checker->version) checker->has_result = false;
  if (world->version != checker->version && world->has_catalogue && world->file_count == 0) {
    display_say(MESH_INFO, "The operator lists no game files, so there is nothing to check.");
  }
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
    if (world.version == checker->version) announce(checker);
  }
  if (world.version == 0) return;
  display_contact(world.support_contact);
  if (checker->is_wanted || world.version != checker->version) start(checker, &world);
}

void checker_free(Checker *checker) {
  checker->is_cancelled = true;
  if (checker->thread) system_thread_join(checker->thread);
  mesh_file_check_free(checker->check);
}
