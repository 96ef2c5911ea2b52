/* bolt_tool FILE...: prints a line for each database, with the results of the streaming check and the on-disk check,
 * and the message of the streaming check. */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "backup/format/bolt_stream.h"
#include "usher/volume/data_health.h"

static bool compare(const char *path)
{
    static const char *const verdicts[] = {
        [DATA_HEALTH_UNKNOWN] = "unknown", [DATA_INTACT] = "sound", [DATA_DAMAGED] = "damaged"};
    struct usher_error err = {0};
    struct bolt_stream *stream = bolt_stream_new(&err);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    char piece[30011]; /* never aligned with a page */
    ssize_t bytes = -1;

    while (stream != NULL && fd >= 0 && (bytes = read(fd, piece, sizeof piece)) > 0)
        bolt_stream_add(stream, piece, (size_t)bytes);
    if (bytes == 0) {
        enum data_health streamed = bolt_stream_end(stream, &err);
        printf("%s %s %s\n", verdicts[streamed], verdicts[bolt_pages_read(fd, deadline_never(), NULL)], err.text);
    }
    if (fd >= 0)
        close(fd);
    bolt_stream_free(stream);
    return bytes == 0;
}

int main(int count, char **words)
{
    for (int i = 1; i < count; i++)
        if (!compare(words[i])) {
            perror(words[i]);
            return 1;
        }
    return 0;
}
