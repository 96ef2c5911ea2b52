/* Splits the response to a recursive GET of the v2 API into its nodes while it arrives, so that only one node is in
 * memory at a time. It only finds where each JSON object begins and ends; jansson parses the objects. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

enum { V2_STREAM_DEPTH_MAX = 1024 }; /* of nodes, including the root */

/* etcd writes a byte that is not UTF-8 as the escape \ufffd, and that character itself unescaped. To keep the two
 * apart, the strings of a visited node have the noncharacter U+FFFF in place of the escape. An etcd that was built with
 * Go 1.27 or later writes both unescaped, so its replaced bytes get no mark. */
#define V2_STREAM_LOST_BYTE "\xef\xbf\xbf"

/* The nodes are borrowed for the call, and have no field "nodes". Returning false stops the stream. */
struct v2_visitor {
    /* Called before a directory's children, with the fields that precede them. etcd sends the indexes after them. */
    bool (*enter)(void *self, const json_t *directory);
    /* Called for every node, after its children. */
    bool (*visit)(void *self, const json_t *node, bool was_entered);
    void *self;
};

enum v2_stream_state {
    V2_STREAM_UNKNOWN = 0, /* incomplete so far */
    V2_STREAM_COMPLETE,
    V2_STREAM_MALFORMED, /* or nested too deeply */
    V2_STREAM_TOO_LARGE, /* a node and its ancestors exceed `max_node_bytes`, or memory ran out */
    V2_STREAM_STOPPED,   /* by the visitor */
};

struct v2_stream;

/* Copies the visitor. NULL without memory. */
struct v2_stream *v2_stream_new(const struct v2_visitor *visitor, size_t max_node_bytes);
void v2_stream_free(struct v2_stream *stream); /* accepts NULL */
/* Takes a piece of any size. False once the stream has failed. Trust the visited nodes only if it ends COMPLETE. */
bool v2_stream_add(struct v2_stream *stream, const char *piece, size_t bytes);
enum v2_stream_state v2_stream_state(const struct v2_stream *stream);
