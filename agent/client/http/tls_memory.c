#include "tls_memory.h"

#include <openssl/crypto.h>
#include <string.h>

#include "usher/net/url.h"
#include "usher/util/deadline.h"
#include "usher/util/pem.h"
#include "usher/util/text_file.h"

enum { PEM_BYTES = 512 * 1024, ROTATION_MS = 10 * 1000 };

static bool is_set(const char *text) { return text != NULL && text[0] != '\0'; }

static uint64_t stamp_of_set(const struct http_tls *tls)
{
    return text_file_stamp(tls->ca_file) ^ text_file_stamp(tls->cert_file) * 3 ^ text_file_stamp(tls->key_file) * 7;
}

static void clear_copy(struct tls_copy *copy)
{
    if (copy->key.data != NULL)
        OPENSSL_cleanse(copy->key.data, copy->key.length_bytes);
    bounded_text_done(&copy->ca);
    bounded_text_done(&copy->cert);
    bounded_text_done(&copy->key);
    *copy = (struct tls_copy){0};
}

static bool read_file(const char *path, struct bounded_text *out)
{
    bounded_text_init(out, PEM_BYTES);
    return !is_set(path) || text_file_read(path, PEM_BYTES, out, NULL) == TEXT_FILE_READ;
}

static void read_files(const struct http_tls *files, struct tls_copy *out)
{
    if (!read_file(files->ca_file, &out->ca) || !read_file(files->cert_file, &out->cert) ||
        !read_file(files->key_file, &out->key))
        clear_copy(out);
    out->had_blank_lines = pem_drop_blank_lines(&out->ca);
    out->had_blank_lines |= pem_drop_blank_lines(&out->cert);
    out->had_blank_lines |= pem_drop_blank_lines(&out->key);
}

static void read_copy(struct tls_set *set)
{
    if (set->files.keeps_previous)
        read_files(&set->files, &set->now);
}

struct tls_set *tls_memory_set(struct tls_memory *memory, const struct http_request *request)
{
    struct tls_set *set;

    if (request->tls == NULL || !url_is_https(request->url))
        return NULL;
    for (size_t i = 0; i < memory->set_count; i++)
        if (memory->sets[i].files.ca_file == request->tls->ca_file)
            return &memory->sets[i];
    if (memory->set_count == TLS_SETS_MAX)
        return NULL;
    set = &memory->sets[memory->set_count++];
    *set = (struct tls_set){.files = *request->tls, .stamp = stamp_of_set(request->tls)};
    read_copy(set);
    return set;
}

bool tls_memory_renew(struct tls_memory *memory)
{
    bool is_renewed = false;

    for (size_t i = 0; i < memory->set_count; i++) {
        struct tls_set *set = &memory->sets[i];
        uint64_t stamp = stamp_of_set(&set->files);
        if (stamp == set->stamp)
            continue;
        is_renewed = true;
        set->stamp = stamp;
        set->unusable_since_ms = 0;
        if (set->now.has_worked) {
            clear_copy(&set->previous);
            set->previous = set->now;
            set->now = (struct tls_copy){0};
        }
        clear_copy(&set->now);
        read_copy(set);
    }
    if (is_renewed)
        memory->hosts.count = 0;
    return is_renewed;
}

bool tls_memory_prefers_previous(const struct tls_memory *memory, const struct tls_set *set, const char *url)
{
    return set->previous.has_worked && host_set_has(&memory->hosts, url);
}

void tls_memory_mark_unusable(struct tls_set *set)
{
    if (set->unusable_since_ms == 0)
        set->unusable_since_ms = monotonic_ms();
}

bool tls_memory_files_are_unusable(const struct tls_memory *memory)
{
    for (size_t i = 0; i < memory->set_count; i++)
        if (memory->sets[i].unusable_since_ms > 0 && monotonic_ms() - memory->sets[i].unusable_since_ms >= ROTATION_MS)
            return true;
    return false;
}

void tls_memory_record_success(struct tls_memory *memory, struct tls_set *set, const char *url, bool with_previous)
{
    if (with_previous) {
        if (set->unusable_since_ms == 0)
            host_set_add(&memory->hosts, url);
        return;
    }
    set->now.has_worked = true;
    host_set_drop(&memory->hosts, url);
}

static bool set_blob(CURL *easy, CURLoption option, const struct bounded_text *text)
{
    struct curl_blob blob = {.data = text->data, .len = text->length_bytes, .flags = CURL_BLOB_COPY};

    return text->length_bytes == 0 || curl_easy_setopt(easy, option, &blob) == CURLE_OK;
}

/* Trusts both CAs: etcd reloads its certificate per connection, so it presents the new one but trusts the old CA. */
static bool use_previous(CURL *easy, const struct tls_set *set)
{
    struct bounded_text both = {.max_bytes = 2 * PEM_BYTES + 1};
    bool is_done;

    is_done = bounded_text_add(&both, bounded_text_c(&set->now.ca), set->now.ca.length_bytes) &&
              bounded_text_add_c(&both, "\n") &&
              bounded_text_add(&both, bounded_text_c(&set->previous.ca), set->previous.ca.length_bytes) &&
              (!is_set(set->files.ca_file) || set_blob(easy, CURLOPT_CAINFO_BLOB, &both)) &&
              curl_easy_setopt(easy, CURLOPT_SSLCERT, (const char *)NULL) == CURLE_OK &&
              curl_easy_setopt(easy, CURLOPT_SSLKEY, (const char *)NULL) == CURLE_OK &&
              set_blob(easy, CURLOPT_SSLCERT_BLOB, &set->previous.cert) &&
              set_blob(easy, CURLOPT_SSLKEY_BLOB, &set->previous.key);
    bounded_text_done(&both);
    return is_done;
}

static bool use_files(CURL *easy, const struct http_tls *files)
{
    if (curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, (struct curl_blob *)NULL) != CURLE_OK ||
        curl_easy_setopt(easy, CURLOPT_SSLCERT_BLOB, (struct curl_blob *)NULL) != CURLE_OK ||
        curl_easy_setopt(easy, CURLOPT_SSLKEY_BLOB, (struct curl_blob *)NULL) != CURLE_OK)
        return false;
    /* Trust only this CA. By default libcurl also searches the system's directory. */
    if (is_set(files->ca_file) && (curl_easy_setopt(easy, CURLOPT_CAINFO, files->ca_file) != CURLE_OK ||
                                   curl_easy_setopt(easy, CURLOPT_CAPATH, (const char *)NULL) != CURLE_OK))
        return false;
    return !is_set(files->cert_file) || (curl_easy_setopt(easy, CURLOPT_SSLCERT, files->cert_file) == CURLE_OK &&
                                         curl_easy_setopt(easy, CURLOPT_SSLKEY, files->key_file) == CURLE_OK);
}

/* libcurl prefers a blob to a file. */
bool tls_memory_use(CURL *easy, const struct tls_set *set, bool previous)
{
    struct tls_copy unkept = {0};
    const struct tls_copy *copy = set->files.keeps_previous ? &set->now : &unkept;
    bool is_done;

    if (previous)
        return use_previous(easy, set);
    if (!set->files.keeps_previous)
        read_files(&set->files, &unkept);
    is_done = use_files(easy, &set->files) &&
              (!copy->had_blank_lines ||
               (set_blob(easy, CURLOPT_CAINFO_BLOB, &copy->ca) && set_blob(easy, CURLOPT_SSLCERT_BLOB, &copy->cert) &&
                set_blob(easy, CURLOPT_SSLKEY_BLOB, &copy->key)));
    clear_copy(&unkept);
    return is_done;
}

void tls_memory_done(struct tls_memory *memory)
{
    for (size_t i = 0; i < memory->set_count; i++) {
        clear_copy(&memory->sets[i].now);
        clear_copy(&memory->sets[i].previous);
    }
    memory->set_count = memory->hosts.count = 0;
}
