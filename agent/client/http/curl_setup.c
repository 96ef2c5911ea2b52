/* A transfer may end while its lookup still runs (CURLOPT_QUICK_EXIT). libcurl 7.88 then hands the lookup's state to
 * the resolver thread, and reads it once more. If that thread has freed it in between, the process aborts. So memory
 * that a resolver thread frees stays allocated for a while. */
#include "usher/client/http/curl_setup.h"

#include <curl/curl.h>
#include <openssl/crypto.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum { KEPT_BLOCKS = 1024 }; /* a lookup frees about five small ones */

static _Thread_local bool is_our_thread;

static void free_block(void *block)
{
    static _Atomic(void *) kept[KEPT_BLOCKS];
    static atomic_size_t next;

    if (!is_our_thread && block != NULL)
        block = atomic_exchange(&kept[atomic_fetch_add(&next, 1) % KEPT_BLOCKS], block);
    free(block);
}

bool curl_setup(void)
{
    is_our_thread = true;
    /* Skips OpenSSL's cleanup at exit, which is 5% of a short command's run time. Must precede any other use. */
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    return curl_global_init_mem(CURL_GLOBAL_DEFAULT, malloc, free_block, realloc, strdup, calloc) == CURLE_OK;
}
