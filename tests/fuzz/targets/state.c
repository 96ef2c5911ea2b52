/* The JSON that the agent stores: the set record, the facts of a decision, and its files in the data directory. */
#include <string.h>

#include "fuzz/harness.h"
#include "fuzz/targets.h"
#include "usher/member/join/facts_json.h"
#include "usher/member/join/rules/join_decision.h"
#include "usher/record/record_json.h"
#include "usher/record/saved_origin.h"
#include "usher/record/shipping_json.h"
#include "usher/volume/state_file.h"

enum { CLUSTER = 0xc1, LOCATION = 0x10c }; /* in the seeds */

static bool read_record(const char *bytes, size_t length, struct set_record *out)
{
    struct usher_error err = {0};

    memset(out, FUZZ_UNTOUCHED, sizeof *out);
    if (record_json_read(bytes, length, out, &err))
        return true;
    fuzz_require(fuzz_is_untouched(out, sizeof *out) && err.text[0] != '\0',
                 "a failure leaves the output untouched, and has a message");
    return false;
}

static void feed_record(const char *bytes, size_t length)
{
    static struct set_record record, again;
    struct bounded_text text;
    struct usher_error err = {0};

    if (!read_record(bytes, length, &record))
        return;
    fuzz_require(record.state == RECORD_EMPTY || record.state == RECORD_CLAIMED || record.state == RECORD_CLUSTER,
                 "the state is known");
    fuzz_require(record.state != RECORD_EMPTY || (!cluster_id_is_known(record.cluster) && record.claim.slot[0] == '\0'),
                 "a record with a claim or a cluster is not empty");
    fuzz_require(record.slot_count <= SLOTS_MAX && record.endpoint_count <= REMEMBERED_MAX &&
                     record.forgotten_count <= FORGOTTEN_MAX,
                 "the counts are within their maximums");
    for (size_t i = 0; i < record.slot_count; i++)
        fuzz_require(fuzz_is_terminated(record.slots[i].name, NAME_BYTES), "slot names are terminated");
    bounded_text_init(&text, 256 * 1024);
    if (record_json_write(&record, bytes, length, &text, &err) && !text.overflowed) {
        fuzz_require(read_record(bounded_text_c(&text), text.length_bytes, &again), "what was written can be read");
        fuzz_require(again.state == record.state && again.cluster.value == record.cluster.value &&
                         again.slot_count == record.slot_count && again.forgotten_count == record.forgotten_count &&
                         strcmp(again.claim.nonce, record.claim.nonce) == 0,
                     "writing preserves the record");
    }
    bounded_text_done(&text);
}

static void feed_facts(const char *bytes, size_t length)
{
    static struct facts_storage storage;
    static struct join_facts facts;
    struct usher_error err = {0};

    if (!facts_json_read(bytes, length, &storage, &facts, &err)) {
        fuzz_require(err.text[0] != '\0', "a failure has a message");
        return;
    }
    fuzz_require(storage.view.endpoint_count <= ENDPOINTS_MAX && storage.view.list.count <= MEMBERS_MAX,
                 "the counts are within their maximums");
    (void)join_decide(&facts); /* any facts must yield a decision */
}

static void feed_state_file(const char *bytes, size_t length)
{
    static struct state_file file, again;
    struct usher_error err = {0};
    enum state_file_result result;

    fuzz_write_file("usher.json", bytes, length);
    result = state_file_read(fuzz_directory(), &file, &err);
    if (result != STATE_FILE_READ) {
        fuzz_require(result == STATE_FILE_UNREADABLE && err.text[0] != '\0', "an invalid file is not taken as absent");
        return;
    }
    fuzz_require(state_file_write(fuzz_directory(), &file, &err) &&
                     state_file_read(fuzz_directory(), &again, &err) == STATE_FILE_READ,
                 "what was written can be read");
    fuzz_require(again.left.member.value == file.left.member.value &&
                     again.join_record.member.value == file.join_record.member.value &&
                     again.rollback.member.value == file.rollback.member.value && again.voter_count == file.voter_count,
                 "writing preserves the state");
}

static void feed_origin(const char *bytes, size_t length)
{
    struct cluster_origin origin;
    struct usher_error err = {0};

    fuzz_write_file("usher-origin.json", bytes, length);
    memset(&origin, FUZZ_UNTOUCHED, sizeof origin);
    if (!saved_origin_read(fuzz_directory(), (struct cluster_id){CLUSTER}, &origin, &err))
        fuzz_require(fuzz_is_untouched(&origin, sizeof origin) && err.text[0] != '\0',
                     "a failure leaves the output untouched, and has a message");
}

static void feed_progress(const char *bytes, size_t length)
{
    struct shipping_progress progress;

    fuzz_write_file("usher-changes.json", bytes, length);
    if (shipping_file_read(fuzz_directory(), (struct cluster_id){CLUSTER}, LOCATION, &progress))
        fuzz_require(progress.from <= progress.shipped, "the uploaded range ascends");
}

void fuzz_state(const char *bytes, size_t length)
{
    feed_record(bytes, length);
    feed_facts(bytes, length);
    feed_state_file(bytes, length);
    feed_origin(bytes, length);
    feed_progress(bytes, length);
}
