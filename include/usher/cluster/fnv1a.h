/* 64-bit FNV-1a. It detects accidental changes only. bbolt uses it for the checksum of its meta pages. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define FNV1A_INITIAL UINT64_C(0xcbf29ce484222325)

/* One round. Standard FNV-1a passes one byte as `value`. */
static inline uint64_t fnv1a_mix(uint64_t hash, uint64_t value) { return (hash ^ value) * UINT64_C(0x100000001b3); }

/* Extends `hash`, which is FNV1A_INITIAL or an earlier result. */
static inline uint64_t fnv1a(uint64_t hash, const void *data, size_t length_bytes)
{
    const unsigned char *bytes = data;

    for (size_t i = 0; i < length_bytes; i++)
        hash = fnv1a_mix(hash, bytes[i]);
    return hash;
}
