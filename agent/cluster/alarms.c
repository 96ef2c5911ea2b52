#include "usher/cluster/alarms.h"

const char *alarm_type_name(enum alarm_type type)
{
    return type == ALARM_NO_SPACE ? "NOSPACE" : type == ALARM_CORRUPT ? "CORRUPT" : "NONE";
}

static void add_all(struct alarm_list *list, enum alarm_type type, const struct alarm_members *members)
{
    for (size_t i = 0; i < members->count; i++)
        list->alarms[list->count++] = (struct alarm){type, members->members[i]};
}

struct alarm_list alarm_list_of(const struct endpoint_view *endpoint)
{
    struct alarm_list list = {.is_known = endpoint->version[0] != '\0'}; /* only a status carries the version */

    add_all(&list, ALARM_CORRUPT, &endpoint->corrupt);
    add_all(&list, ALARM_NO_SPACE, &endpoint->no_space);
    return list;
}

size_t alarm_list_count(const struct alarm_list *list, enum alarm_type type)
{
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++)
        count += list->alarms[i].type == type;
    return count;
}

bool alarm_list_has(const struct alarm_list *list, enum alarm_type type, struct member_id member)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->alarms[i].type == type && member_id_equals(list->alarms[i].member, member))
            return true;
    return false;
}

bool alarm_is_inherited(struct alarm alarm, const struct member_list *members)
{
    if (!member_id_is_known(alarm.member))
        return member_list_voter_count(members) == 1;
    return members->count > 0 && member_list_find(members, alarm.member) == NULL;
}
