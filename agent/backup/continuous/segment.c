/* The names of segments, and their parser. */
#include "segment.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "segment_format.h"
#include "usher/backup/store/location.h"
#include "usher/volume/field_stream.h"

void segment_folder_write(struct cluster_id cluster, char out_text[SEGMENT_NAME_BYTES])
{
    snprintf(out_text, SEGMENT_NAME_BYTES, SEGMENT_FOLDER_PREFIX "%016" PRIx64, cluster.value);
}

void segment_name_write(const struct segment_name *name, char out_text[SEGMENT_NAME_BYTES])
{
    snprintf(out_text, SEGMENT_NAME_BYTES, "%019" PRIu64 "-%019" PRIu64 "-%08" PRIu64 "T%06" PRIu64 "Z.gz%s",
             name->first, name->last, name->time / 1000000, name->time % 1000000, name->is_encrypted ? ".age" : "");
}

void segment_name_start(uint64_t first, char out_text[SEGMENT_NAME_BYTES])
{
    snprintf(out_text, SEGMENT_NAME_BYTES, "%019" PRIu64, first);
}

bool segment_folder_read(const char *text, struct cluster_id *out)
{
    struct cluster_id cluster = {0};
    char again[SEGMENT_NAME_BYTES];

    if (strncmp(text, SEGMENT_FOLDER_PREFIX, strlen(SEGMENT_FOLDER_PREFIX)) != 0 ||
        !id_from_hex(text + strlen(SEGMENT_FOLDER_PREFIX), &cluster.value))
        return false;
    segment_folder_write(cluster, again);
    if (strcmp(again, text) != 0)
        return false;
    *out = cluster;
    return true;
}

/* Also skips the separator. */
static uint64_t read_number(const char **text)
{
    char *end = NULL;
    uint64_t number = strtoull(*text, &end, 10);

    *text = *end != '\0' ? end + 1 : end;
    return number;
}

bool segment_name_read(const char *text, struct segment_name *out)
{
    struct segment_name name = {0};
    char again[SEGMENT_NAME_BYTES];
    const char *rest = text;

    name.first = read_number(&rest);
    name.last = read_number(&rest);
    name.time = read_number(&rest) % 100000000 * 1000000;
    name.time += read_number(&rest) % 1000000;
    name.is_encrypted = strcmp(rest, ".gz.age") == 0;
    segment_name_write(&name, again);
    if (strcmp(again, text) != 0 || name.first == 0 || name.first > name.last || name.last > INT64_MAX)
        return false;
    *out = name;
    return true;
}

struct segment_parser {
    struct field_stream stream;
    struct cluster_id cluster;
    struct segment_name name;
    const struct change_sink *sink;
    uint64_t previous_field; /* 0 = none yet */
    uint64_t revision, position, count;
    int64_t time_ms, lease;
    bool is_late;
};

static bool take_change(struct segment_parser *parser, const struct field *field, struct usher_error *err)
{
    uint64_t next = parser->count == 0 ? parser->name.first : parser->revision + 1;
    struct change change;

    if (!change_decode(field->payload, &change) || change.key.bytes == 0 || parser->time_ms <= 0)
        return usher_error_set(err, "a change in the segment is malformed");
    if (parser->count > 0 && change.revision == parser->revision)
        parser->position++;
    else if (change.revision == next && next <= parser->name.last)
        parser->position = 0;
    else
        return usher_error_set(err,
                               "the segment's revisions are not those of its name: found %" PRIu64 " after %" PRIu64,
                               change.revision, next - 1);
    if (field->number == SEGMENT_FIELD_DELETE)
        change = (struct change){.revision = change.revision, .key = change.key, .is_delete = true};
    change.position = parser->position;
    change.time_ms = parser->time_ms;
    change.is_late = parser->is_late;
    parser->revision = change.revision;
    parser->count++;
    return parser->sink->take(parser->sink->self, &change, err);
}

static bool check_end(const struct segment_parser *parser, uint64_t count, struct usher_error *err)
{
    if (count != parser->count || parser->revision != parser->name.last)
        return usher_error_set(err,
                               "the segment lacks changes: it has %" PRIu64 " of %" PRIu64 ", up to revision %" PRIu64,
                               parser->count, count, parser->revision);
    return snapshot_time_from_unix(parser->time_ms / 1000) == parser->name.time ||
           usher_error_set(err, "the time of the segment's last change is not the time in its name");
}

static bool is_in_place(uint64_t previous, const struct field *field)
{
    if (field->has_payload != (field->number == SEGMENT_FIELD_PUT || field->number == SEGMENT_FIELD_DELETE))
        return false;
    if (previous < SEGMENT_FIELD_CLUSTER || previous == SEGMENT_FIELD_LEASE)
        return field->number == previous + 1;
    return previous != SEGMENT_FIELD_END && field->number > SEGMENT_FIELD_CLUSTER &&
           field->number <= SEGMENT_FIELD_END && field->number != SEGMENT_FIELD_TTL;
}

static bool take_field(void *self, const struct field *field, struct usher_error *err)
{
    struct segment_parser *parser = self;
    const struct change_sink *sink = parser->sink;

    if (!is_in_place(parser->previous_field, field))
        return usher_error_set(err, "the segment is malformed: field %" PRIu64 " is unexpected", field->number);
    if (field->number == SEGMENT_FIELD_TIME)
        parser->is_late = parser->previous_field == SEGMENT_FIELD_TIME;
    parser->previous_field = field->number;
    switch (field->number) {
    case SEGMENT_FIELD_FORMAT:
        if (field->value == SEGMENT_FORMAT)
            return true;
        usher_error_set(err, "the segment has format %" PRIu64 ", which this agent cannot read", field->value);
        return usher_error_next(err, "use the release of etcd-usher that wrote it, or a later one");
    case SEGMENT_FIELD_CLUSTER:
        return field->value == parser->cluster.value ||
               usher_error_set(err, "the segment belongs to cluster %" PRIx64 ", not to %" PRIx64, field->value,
                               parser->cluster.value);
    case SEGMENT_FIELD_TIME: parser->time_ms = (int64_t)field->value; return true;
    case SEGMENT_FIELD_LEASE: parser->lease = (int64_t)field->value; return true;
    case SEGMENT_FIELD_TTL:
        return sink->take_lease == NULL || sink->take_lease(sink->self, parser->lease, (int64_t)field->value, err);
    case SEGMENT_FIELD_END: return check_end(parser, field->value, err);
    default: return take_change(parser, field, err);
    }
}

struct segment_parser *segment_parser_new(struct cluster_id cluster, const struct segment_name *name,
                                          const struct change_sink *sink, struct usher_error *err)
{
    struct segment_parser *parser = malloc(sizeof *parser);

    if (parser == NULL) {
        usher_error_set(err, "out of memory");
        return NULL;
    }
    *parser = (struct segment_parser){
        .stream = {.self = parser, .take = take_field}, .cluster = cluster, .name = *name, .sink = sink};
    field_stream_init(&parser->stream);
    return parser;
}

bool segment_parser_add(struct segment_parser *parser, const void *piece, size_t bytes, struct usher_error *err)
{
    return field_stream_add(&parser->stream, (struct byte_view){piece, bytes}, err);
}

bool segment_parser_end(struct segment_parser *parser, struct usher_error *err)
{
    return (parser->previous_field == SEGMENT_FIELD_END && field_stream_is_between_fields(&parser->stream)) ||
           usher_error_set(err, "the segment is incomplete, or has data after its end");
}

void segment_parser_free(struct segment_parser *parser)
{
    if (parser != NULL)
        field_stream_done(&parser->stream);
    free(parser);
}
