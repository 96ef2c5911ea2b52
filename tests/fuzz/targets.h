/* The fuzz targets (tests/README.md, Fuzzing). Each covers one format or family of formats, and has its code in
 * targets/NAME.c and its inputs in corpus/NAME. For any input, a parser must return, stay within its buffers, leak
 * nothing, and keep the contract in its header. */
#pragma once

#include <stddef.h>

struct fuzz_target {
    const char *name;
    void (*feed)(const char *bytes, size_t length); /* bytes[length] is zero */
};

extern const struct fuzz_target fuzz_targets[]; /* terminated by a NULL name */

/* Runs the target on one input. Ends the process if it fails. */
void fuzz_target_run(const struct fuzz_target *target, const void *input, size_t length);

void fuzz_age(const char *bytes, size_t length);
void fuzz_bolt(const char *bytes, size_t length);
void fuzz_etcd(const char *bytes, size_t length);
void fuzz_kube(const char *bytes, size_t length);
void fuzz_packed(const char *bytes, size_t length);
void fuzz_protobuf(const char *bytes, size_t length);
void fuzz_s3(const char *bytes, size_t length);
void fuzz_state(const char *bytes, size_t length);
void fuzz_status(const char *bytes, size_t length);
void fuzz_text(const char *bytes, size_t length);
void fuzz_users(const char *bytes, size_t length);
void fuzz_wal(const char *bytes, size_t length);
