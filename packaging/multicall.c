// The packages link all Swift programs into one file, so that they share Swift's runtime and the mesh's modules.
// Each program is a hard link to that file, and the link's name selects the program.
#include <errno.h>
#include <limits.h>
#include <mariadb/mysql.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

typedef int entry_point(int count, char **arguments);

// SwiftPM names an entry point after its module.
entry_point mesh_node_main, mesh_ctl_main, mesh_summary_main, mesh_logs_main, mesh_sql_main, mesh_home_main,
    mesh_standin_main, mesh_dashboard_main;

static const struct {
  const char *name;
  entry_point *run;
} programs[] = {
    {"mesh-node", mesh_node_main},       {"mesh-ctl", mesh_ctl_main}, {"mesh-summary", mesh_summary_main},
    {"mesh-logs", mesh_logs_main},       {"mesh-sql", mesh_sql_main}, {"mesh-home", mesh_home_main},
    {"mesh-standin", mesh_standin_main}, {"mesh-dashboard", mesh_dashboard_main},
};

// Swift's runtime refers to this function, whose current symbol is the only one that would need glibc 2.35.
float hypotf(float x, float y) { return (float)hypotl(x, y); }

// Those of the release's own copy of MariaDB's client library. Empty if the operator has removed it.
static char plugins[PATH_MAX];

MYSQL *__real_mysql_init(MYSQL *session);

// The linker puts this in place of mysql_init. MARIADB_PLUGIN_DIR would also reach the programs that the mesh starts.
MYSQL *__wrap_mysql_init(MYSQL *session) {
  session = __real_mysql_init(session);
  if (session && plugins[0]) mysql_options(session, MYSQL_PLUGIN_DIR, plugins);
  return session;
}

int main(int count, char **arguments) {
  // Unlike the first argument, this path does not depend on the name of a symbolic link.
  static char path[PATH_MAX];
  if (readlink("/proc/self/exe", path, sizeof path - 1) < 0) {
    fprintf(stderr, "error: cannot read /proc/self/exe: %s\n", strerror(errno));
    return EX_OSFILE;
  }
  const char *name = strrchr(path, '/') + 1;
  int length = snprintf(plugins, sizeof plugins, "%.*s../lib/mariadb/plugin", (int)(name - path), path);
  if (length >= (int)sizeof plugins || access(plugins, F_OK) != 0) plugins[0] = '\0';
  for (size_t index = 0; index < sizeof programs / sizeof *programs; index++) {
    // A copy may be called mesh-node.old, and Linux appends " (deleted)" during an upgrade.
    if (strstr(name, programs[index].name)) return programs[index].run(count, arguments);
  }
  fputs("error: this file's name must contain its original name, such as mesh-ctl or mesh-node\n", stderr);
  return EX_USAGE;
}
