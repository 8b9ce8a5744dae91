#include "../mesh/pure/process/crash_notes.hpp"

#include <sys/resource.h>
#include <sys/wait.h>

#include "../mesh/pure/process/measures.hpp"
#include "../mesh/pure/scripts/script_lines.hpp"
#include "check.hpp"

using mesh::CrashNotes;

namespace {

struct Ending {
  int status = -1;
  std::string output;

  bool has(const char* text) const { return output.find(text) != std::string::npos; }
  bool is_by(int signal) const { return WIFSIGNALED(status) && WTERMSIG(status) == signal; }
};

void describe(bool is_hang) {
  CrashNotes::attempt([] { raise(SIGSEGV); });
  CrashNotes::note("input", "%s", is_hang ? "a hang" : "two\nlines");
}

template <typename Fault>
Ending die_of(Fault fault, void (*handler)(int) = SIG_DFL) {
  int ends[2];
  CHECK(pipe(ends) == 0);
  fflush(nullptr);
  const pid_t child = fork();
  CHECK(child >= 0);
  if (child == 0) {
    const rlimit no_core{0, 0};
    setrlimit(RLIMIT_CORE, &no_core);
    dup2(ends[1], STDERR_FILENO);
    for (const int number : {SIGSEGV, SIGFPE, SIGBUS}) signal(number, handler);
    CrashNotes::install("mark", &describe);
    fault();
    _exit(EXIT_SUCCESS);
  }
  close(ends[1]);
  Ending ending;
  for (char character = 0; read(ends[0], &character, 1) == 1;) ending.output += character;
  close(ends[0]);
  CHECK(waitpid(child, &ending.status, 0) == child);
  return ending;
}

[[gnu::noinline]] int recurse(int depth) { return depth < 0 ? 0 : recurse(depth + 1) + 1; }

}  // namespace

TEST(a_crash_is_noted_despite_a_second_fault_and_keeps_its_signal) {
  for (const int number : {SIGSEGV, SIGFPE, SIGBUS, SIGILL, SIGABRT}) {
    const Ending ending = die_of([number] { raise(number); });
    CHECK(ending.is_by(number));
    CHECK(ending.has("\n[Crash mark]: input two?lines\n"));
  }
}

TEST(the_signal_is_noted_after_the_programs_own_handler_has_run) {
  const auto save_and_raise = [](int number) {
    fputs("saved\n", stderr);
    signal(number, SIG_DFL);
    raise(number);
  };
  const Ending ending = die_of([] { raise(SIGFPE); }, save_and_raise);
  CHECK(ending.is_by(SIGFPE));
  CHECK(ending.has("saved\n[Crash mark]: signal 8\n"));
}

TEST(a_stack_overflow_names_its_static_function) {
  const Ending ending = die_of([] { recurse(0); });
  CHECK(ending.is_by(SIGSEGV));
  CHECK(ending.has("]: frame (anonymous namespace)::recurse(int) ("));
  CHECK(!ending.has("CrashNotes"));
}

TEST(a_hanging_process_explains_itself_and_ends) {
  const Ending ending = die_of([] { raise(CrashNotes::hang_signal); });
  CHECK(ending.is_by(SIGKILL));
  CHECK(ending.has("input a hang\n"));
}

TEST(a_label_is_found_in_its_own_npc) {
  const char* source =
      "//-\tscript\tB\t-1,{\n-\tscript\tA\t-1,{\nOnInit:\n}\r\n"
      "prontera,1,1,4\tscript(CLOAKED)\tShown::B\t1,{\n\tOnInitial:\n\tONINIT: end;\n}\n-\tscript\tC\t-1,{\nOnLate:";
  CHECK(mesh::line_of_label(source, "A", "OnInit") == 3);
  CHECK(mesh::line_of_label(source, "B", "OnInit") == 7);
  CHECK(mesh::line_of_label(source, "B", "OnLate") == 5);
  CHECK(mesh::line_of_label(source, "C", "") == 9);
  CHECK(mesh::line_of_label(source, "D", "OnInit") == 0);
}

TEST(measures_name_scripts_in_any_code_page) {
  const auto measures = mesh::Measures::parse("character 150007\ncharacter x\nmap 5\n\nscript Caf%E9 5%25#a\n");
  CHECK(measures.characters == std::set<std::uint32_t>{150007});
  CHECK(measures.scripts == std::set<std::string>{mesh::ScriptKey("Caf\xe9 5%#a").text});
}
