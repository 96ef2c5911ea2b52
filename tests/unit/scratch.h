/* A temporary directory for each test, and file helpers. Each helper fails the test on error. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Setup and teardown for cmocka. *state is the directory's path (char *). */
int scratch_make(void **state);
int scratch_remove(void **state);

/* Formats a path. The result is valid until the 64th call after this one. */
const char *scratch_path(const char *format, ...) __attribute__((format(printf, 1, 2)));
void scratch_mkdir(const char *path);                                   /* with its parents */
void scratch_write(const char *path, const void *bytes, size_t length); /* with its parents */
size_t scratch_read(const char *path, char *out, size_t out_bytes); /* zero-terminated; fails when it does not fit */
bool scratch_exists(const char *path);                              /* a dangling symlink exists, too */
unsigned scratch_count(const char *directory,
                       const char *prefix); /* entries with this prefix; 0 if it cannot be opened */
mode_t scratch_mode(const char *path);
/* The path of the only entry of `directory` that begins with `prefix`. */
const char *scratch_only(const char *directory, const char *prefix);

/* Writes the data of a member: the first bytes of a real WAL from etcd 3.7, and a placeholder database. */
void scratch_lay_member(const char *data_dir);
/* Binds a non-blocking datagram socket, as the launcher does for etcd. The caller closes it. */
int scratch_open_socket(const char *directory, const char *name);
