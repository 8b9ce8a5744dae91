#ifndef MESH_TRIAL_H
#define MESH_TRIAL_H

// Takes the words after `--trial`, and returns the exit code.
int trial_run(char **words);

#endif
