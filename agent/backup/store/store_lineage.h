/* The markers in the subfolder lineage/ of a backup location (docs/design.md, Stored formats). Only their names count,
 * so they are read without a key, and written with write-only credentials. */
#pragma once

#include "store_parts.h"
#include "usher/backup/rules/lineage.h"

#define LINEAGE_FOLDER "lineage"

enum { MARKER_NAME_BYTES = 128 };

/* Without the suffix of its encoding. */
void marker_name_write(const struct lineage_marker *marker, char out_text[MARKER_NAME_BYTES]);
/* Returns false for any text that is not such a name with a suffix. */
bool marker_name_read(const char *text, struct lineage_marker *out);

/* Writes the marker into the store's folder. That it exists already is a success. */
USHER_MUST_CHECK bool store_write_marker(struct store *store, const struct lineage_marker *marker,
                                         const struct store_limits *limits, struct usher_error *err);
/* Replaces store->lineage by the judgement of the folder, whose snapshots are `snapshots`. It lists the markers and, if
 * there are several clusters, their latest segments. */
USHER_MUST_CHECK bool store_read_lineage(struct store *store, const struct name_list *snapshots,
                                         struct usher_error *err);
/* Sets err to the candidates in store->lineage, and returns false. `missing` is the chosen cluster, which has no
 * snapshot; 0 = none could be chosen. */
bool store_ask_for_cluster(struct store *store, struct cluster_id missing, struct usher_error *err);
