/* The cluster in one picture, as people get it on a terminal (status_table.c) and in a browser (page_html.c): the same
 * members, words and colours, made from the status document. Shared by the files of both only. */
#ifndef USHER_SERVE_STATUS_PICTURE_H
#define USHER_SERVE_STATUS_PICTURE_H

#include <jansson.h>
#include <stdbool.h>

#include "sites.h"

enum tone { TONE_PLAIN = 0, TONE_GOOD, TONE_BAD, TONE_CARE, TONE_STRONG, TONE_FAINT };

/* -- the members -- */
enum column {
    COLUMN_HERE = 0, /* marks the pod that was asked */
    COLUMN_NAME,
    COLUMN_SIDE,
    COLUMN_ID,
    COLUMN_SLOT,
    COLUMN_ROLE,
    COLUMN_VERSION,
    COLUMN_SIZE,
    COLUMN_IN_USE,
    COLUMN_LAG,
    COLUMN_CLIENTS,
    COLUMN_STATE,
    COLUMNS,
};

enum { CELL_BYTES = 256 };

struct cell {
    char text[CELL_BYTES]; /* "-" = unknown */
    enum tone tone;
};

struct picture_row {
    const json_t *member; /* of the document */
    size_t side;
    struct cell cells[COLUMNS];
};

struct picture {
    size_t count;
    struct picture_row rows[MEMBERS_MAX]; /* side by side; there by name, as people count: etcd-2 before etcd-10 */
    size_t side_count;                    /* 1, but during a move, or on several Kubernetes clusters */
    char sides[SIDES_MAX][SIDE_BYTES];    /* their names; "" where there is one */
    size_t side_with_quorum;              /* side_count = none alone */
};

/* Frees with free(). NULL = no memory. */
struct picture *picture_new(const json_t *status);
/* status_sites.c, for picture_new(): fills each row's side, and their names. */
void picture_find_sides(struct picture *picture);
/* What people call a member: its name, and its side where another one has the same. */
void picture_name(const struct picture *picture, size_t row, char out[CELL_BYTES]);

/* "8.1 MB" */
void picture_write_size(json_int_t bytes, char out[CELL_BYTES]);

/* -- the words: may anything fail now, how this pod is, what it waits for and what comes next -- */
struct listener {
    void *self;
    void (*hear)(void *self, const char *label, enum tone tone, const char *text);
};

void picture_say(const struct picture *picture, const json_t *status, const struct listener *listener);
/* status_network.c, for picture_say(): the sides of a move, and who does not reach whom. */
void picture_say_sides(const struct picture *picture, const json_t *status, const struct listener *listener);
void picture_say_network(const struct picture *picture, const struct listener *listener);

#endif
