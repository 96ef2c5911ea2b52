#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "settings_parse.h"

const struct setting *setting_find(const char *word)
{
    size_t length = strcspn(word, "=");

    for (size_t i = 0; i < SPELLING_COUNT; i++) {
        const char *flag = spelling_at(i);
        if (flag != NULL && strlen(flag) == length && strncmp(flag, word, length) == 0)
            return &settings_table[i % SETTING_COUNT];
    }
    return NULL;
}

/* Returns the value of the flag at *at and the name of its USHER_ variable, or NULL if that argument is not a flag.
 * Advances *at if the value is a separate argument. */
static const char *value_of(const struct settings *settings, int *at, char out_variable[64])
{
    const char *word = settings->arguments[*at], *equals = strchr(word, '=');
    const struct setting *setting = strncmp(word, "--", 2) == 0 ? setting_find(word + 2) : NULL;

    if (setting == NULL)
        return NULL;
    variable_of("USHER", setting->flag, out_variable);
    if (equals != NULL)
        return equals + 1;
    if (setting->value_name == NULL)
        return "true";
    return *at + 1 < settings->argument_count ? settings->arguments[++*at] : NULL;
}

/* The arguments were already validated. The last of repeated flags wins, but the first of repeated variables, so the
 * order is reversed. */
static size_t put_flags(const struct settings *settings, char **variables, char *buffer, size_t buffer_bytes)
{
    size_t count = 0;

    for (int i = 1; i < settings->argument_count; i++) {
        char name[64];
        const char *value = value_of(settings, &i, name);
        if (value == NULL)
            continue;
        memmove(variables + 1, variables, count * sizeof *variables);
        variables[0] = buffer;
        count++;
        snprintf(buffer, buffer_bytes, "%s=%s", name, value);
        buffer_bytes -= strlen(buffer) + 1;
        buffer += strlen(buffer) + 1;
    }
    return count;
}

char **settings_environment(const struct settings *settings, char *const environment[])
{
    size_t count, bytes = 1, inherited = 0;
    char **variables;

    while (environment[inherited] != NULL)
        inherited++;
    for (int i = 1; i < settings->argument_count; i++)
        bytes += strlen(settings->arguments[i]) + sizeof "USHER_=true";
    count = (size_t)settings->argument_count + inherited + 1;
    variables = malloc(count * sizeof *variables + bytes);
    if (variables == NULL)
        return NULL;
    count = put_flags(settings, variables, (char *)(variables + count), bytes);
    memcpy(variables + count, environment, (inherited + 1) * sizeof *variables);
    return variables;
}
