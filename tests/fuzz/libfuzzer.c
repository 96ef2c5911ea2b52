/* The entry points of libFuzzer, which provides main(). The variable FUZZ_TARGET selects the target. */
#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "targets.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length);
size_t LLVMFuzzerCustomMutator(uint8_t *input, size_t length, size_t max_length, unsigned seed);
size_t LLVMFuzzerMutate(uint8_t *input, size_t length, size_t max_length);

static const struct fuzz_target *target;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    const char *name = getenv("FUZZ_TARGET");

    (void)argc, (void)argv;
    for (target = fuzz_targets; name != NULL && target->name != NULL; target++)
        if (strcmp(target->name, name) == 0)
            return 0;
    fputs("FUZZ_TARGET must name a target in tests/fuzz/targets.c\n", stderr);
    exit(2);
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length)
{
    fuzz_target_run(target, input, length);
    return 0;
}

/* Replaces the first digits after `start` with `number`. Returns the new length, or 0 if that is not possible. */
static size_t replace_number(uint8_t *input, size_t length, size_t max_length, size_t start, const char *number)
{
    size_t end, number_bytes = strlen(number);

    while (start < length && !isdigit(input[start]))
        start++;
    end = start;
    while (end < length && (isdigit(input[end]) || input[end] == '.'))
        end++;
    if (start == end || length - (end - start) + number_bytes > max_length)
        return 0;
    memmove(input + start + number_bytes, input + end, length - end);
    memcpy(input + start, number, number_bytes);
    return length - (end - start) + number_bytes;
}

/* Adds one mutation to those of libFuzzer. Coverage does not lead to an overflow, and random edits rarely turn a number
 * in JSON into an extreme one that is still valid. */
size_t LLVMFuzzerCustomMutator(uint8_t *input, size_t length, size_t max_length, unsigned seed)
{
    static const char *const extremes[] = {"-1",
                                           "2147483647",
                                           "4294967296",
                                           "9223372036854775807",
                                           "-9223372036854775808",
                                           "18446744073709551615",
                                           "18446744073709551616",
                                           "9e18",
                                           "1e300",
                                           "-1e300"};
    enum { ONE_IN = 10 };
    const char *number = extremes[(size_t)rand_r(&seed) % (sizeof extremes / sizeof extremes[0])];
    size_t new_length = 0;

    if (length > 0 && rand_r(&seed) % ONE_IN == 0)
        new_length = replace_number(input, length, max_length, (size_t)rand_r(&seed) % length, number);
    return new_length > 0 ? new_length : LLVMFuzzerMutate(input, length, max_length);
}
