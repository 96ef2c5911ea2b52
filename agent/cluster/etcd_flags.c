#include "usher/cluster/etcd_flags.h"

#include <string.h>

enum { LARGEST_DIGITS = 18, WORD_BYTES = 2 * FLAG_VALUE_BYTES };
static const char file_flag[] = "config-file", prefix[] = "ETCD_";

/* Defaults of etcd 3.4 to 3.7. */
static const struct {
    const char *name, *default_value;
} flag_table[FLAGS] = {
    [FLAG_HEARTBEAT] = {"heartbeat-interval", "100"},
    [FLAG_ELECTION] = {"election-timeout", "1000"},
    [FLAG_MAX_REQUEST] = {"max-request-bytes", "1572864"},
    [FLAG_MAX_OPERATIONS] = {"max-txn-ops", "128"},
    [FLAG_COMPACTION_MODE] = {"auto-compaction-mode", "periodic"},
    [FLAG_COMPACTION_RETENTION] = {"auto-compaction-retention", "0"},
    [FLAG_AUTH_TOKEN] = {"auth-token", "simple"},
    [FLAG_QUOTA] = {"quota-backend-bytes", "0"},
    [FLAG_PEER_CERTIFICATE] = {"peer-cert-file", ""},
    [FLAG_PEER_KEY] = {"peer-key-file", ""},
    [FLAG_PEER_CA] = {"peer-trusted-ca-file", ""},
    [FLAG_SERVER_CERTIFICATE] = {"cert-file", ""},
};

const char *etcd_flag_name(enum etcd_flag flag) { return flag_table[flag].name; }
const char *etcd_flag_default(enum etcd_flag flag) { return flag_table[flag].default_value; }

void etcd_flags_parse_argument(struct etcd_flags *flags, const char *word, const char *next_or_null)
{
    const char *name = word + strspn(word, "-"), *value;
    size_t length = strcspn(name, "=");

    if (name == word)
        return;
    if (length == sizeof file_flag - 1 && strncmp(name, file_flag, length) == 0) {
        flags->has_file = true;
        flags->is_whole = false;
    }
    value = name[length] == '=' ? name + length + 1 : next_or_null;
    for (size_t i = 0; value != NULL && i < FLAGS; i++) {
        size_t value_bytes = strnlen(value, FLAG_VALUE_BYTES - 1);
        if (strlen(flag_table[i].name) != length || strncmp(flag_table[i].name, name, length) != 0)
            continue;
        memcpy(flags->value[i], value, value_bytes);
        flags->value[i][value_bytes] = '\0';
    }
}

/* Converts "ETCD_NAME=a" to "--name=a", truncated to fit. Returns false if the variable is not etcd's. */
static bool variable_to_flag(const char *variable, char out[WORD_BYTES])
{
    size_t at = 2, rest;

    if (strncmp(variable, prefix, sizeof prefix - 1) != 0)
        return false;
    out[0] = out[1] = '-';
    for (variable += sizeof prefix - 1; *variable != '\0' && *variable != '=' && at < WORD_BYTES - 1; variable++)
        out[at++] = *variable == '_'                       ? '-'
                    : *variable >= 'A' && *variable <= 'Z' ? (char)(*variable - 'A' + 'a')
                                                           : *variable;
    rest = strnlen(variable, WORD_BYTES - 1 - at);
    memcpy(out + at, variable, rest);
    out[at + rest] = '\0';
    return true;
}

void etcd_flags_parse_variable(struct etcd_flags *flags, const char *variable)
{
    char word[WORD_BYTES];

    if (strlen(variable) < WORD_BYTES && variable_to_flag(variable, word))
        etcd_flags_parse_argument(flags, word, NULL);
}

/* The false values of a Go boolean flag, plus "" and "off". */
static bool is_off(const char *value)
{
    static const char *const words[] = {"", "0", "f", "F", "false", "FALSE", "False", "off"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        if (strcmp(words[i], value) == 0)
            return true;
    return false;
}

bool etcd_flag_overrides_plan(const char *word, const char *next_or_null)
{
    static const struct {
        const char *name;
        bool is_switch;
    } rows[] = {{"force-new-cluster", true},    {"discovery", false},       {"discovery-srv", false},
                {"discovery-endpoints", false}, {"discovery-token", false}, {"proxy", false}};
    const char *name = word + strspn(word, "-"), *value;
    size_t length = strcspn(name, "=");

    for (size_t i = 0; name != word && i < sizeof rows / sizeof rows[0]; i++) {
        if (strlen(rows[i].name) != length || strncmp(rows[i].name, name, length) != 0)
            continue;
        value = name[length] == '=' ? name + length + 1 : rows[i].is_switch ? "true" : next_or_null;
        return value != NULL && !is_off(value);
    }
    return false;
}

bool etcd_variable_overrides_plan(const char *variable)
{
    char word[WORD_BYTES];

    return variable_to_flag(variable, word) && etcd_flag_overrides_plan(word, NULL);
}

bool etcd_config_is_planned(const char *path, const char *plan_dir)
{
    size_t length = strlen(plan_dir);

    while (length > 1 && plan_dir[length - 1] == '/')
        length--;
    return strncmp(path, plan_dir, length) == 0 &&
           strcmp(path + length + strspn(path + length, "/") - 1, "/" ETCD_CONFIG_NAME) == 0;
}

void etcd_flags_parse_command_line(struct etcd_flags *flags, const char *text)
{
    char words[2][WORD_BYTES] = {"", ""};

    while (*text != '\0') {
        size_t length = strcspn(text, " \t");
        if (length > 0) {
            size_t kept = length < WORD_BYTES ? length : WORD_BYTES - 1;
            memcpy(words[0], words[1], WORD_BYTES);
            memcpy(words[1], text, kept);
            words[1][kept] = '\0';
            etcd_flags_parse_argument(flags, words[0], words[1]);
        }
        text += length + strspn(text + length, " \t");
    }
    etcd_flags_parse_argument(flags, words[1], NULL);
}

const char *etcd_flags_value(const struct etcd_flags *flags, enum etcd_flag flag)
{
    if (flags->has_file)
        return "";
    return flags->value[flag][0] != '\0' || !flags->is_whole ? flags->value[flag] : flag_table[flag].default_value;
}

long long etcd_flags_number(const struct etcd_flags *flags, enum etcd_flag flag, long long otherwise)
{
    const char *text = etcd_flags_value(flags, flag);
    size_t sign = text[0] == '-' ? 1 : 0, digits = strspn(text + sign, "0123456789");
    long long number = 0;

    if (digits == 0 || digits > LARGEST_DIGITS || text[sign + digits] != '\0')
        return otherwise;
    for (size_t i = 0; i < digits; i++)
        number = number * 10 + (text[sign + i] - '0');
    return sign > 0 ? -number : number;
}

int64_t etcd_flags_quota(const struct etcd_flags *flags)
{
    long long bytes = etcd_flags_number(flags, FLAG_QUOTA, INT64_MIN);

    if (bytes == INT64_MIN)
        return 0;
    return bytes < 0 ? INT64_MAX : bytes == 0 ? ETCD_DEFAULT_QUOTA_BYTES : bytes;
}

bool etcd_flags_differ(const struct etcd_flags *a, const struct etcd_flags *b, enum etcd_flag flag)
{
    const char *first = etcd_flags_value(a, flag), *second = etcd_flags_value(b, flag);

    return first[0] != '\0' && second[0] != '\0' && strcmp(first, second) != 0;
}
