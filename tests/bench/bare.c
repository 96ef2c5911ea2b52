/* The baseline for memory use, load time and idle CPU: a program that only links etcd-usher's libraries. `bare` loads
 * them and exits. `bare wait` creates an HTTP client handle and a listening HTTP server, then sleeps. `bare poll
 * URL...` also posts to each URL once a second, and discards the responses. */
#include <curl/curl.h>
#include <jansson.h>
#include <microhttpd.h>
#include <openssl/rand.h>
#include <stdbool.h>
#include <unistd.h>

static enum MHD_Result refuse(void *self, struct MHD_Connection *connection, const char *url, const char *method,
                              const char *version, const char *upload, size_t *upload_bytes, void **state)
{
    (void)self, (void)connection, (void)url, (void)method, (void)version, (void)upload, (void)upload_bytes, (void)state;
    return MHD_NO;
}

static size_t discard(char *data, size_t size, size_t count, void *self)
{
    (void)data, (void)self;
    return size * count;
}

static bool post(CURL *easy, const char *url)
{
    return curl_easy_setopt(easy, CURLOPT_URL, url) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_POSTFIELDS, "{}") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, discard) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_FAILONERROR, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_TIMEOUT, 10L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK && curl_easy_perform(easy) == CURLE_OK;
}

int main(int argc, char *argv[])
{
    unsigned char random = 0;
    json_t *object = json_object();
    int is_ready = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK && RAND_bytes(&random, 1) == 1 && object != NULL;
    CURL *easy;

    json_decref(object);
    if (!is_ready || argc < 2)
        return is_ready ? 0 : 1;
    easy = curl_easy_init();
    if (easy == NULL ||
        MHD_start_daemon(MHD_USE_EPOLL_INTERNAL_THREAD, 0, NULL, NULL, refuse, NULL, MHD_OPTION_END) == NULL)
        return 1;
    for (;;) {
        for (int i = 2; i < argc; i++)
            if (!post(easy, argv[i]))
                return 1;
        sleep(1);
    }
}
