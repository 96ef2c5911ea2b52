/* The password of the agent's etcd user. */
#pragma once

#include "usher/settings/settings.h"
#include "usher/util/error.h"

/* A byte-order mark is invisible, so etcd may have the password with or without it. The agent sets form 0, and accepts
 * both. For --password-file, form 0 is the first line as an editor shows it, and form 1 has its exact bytes. For a
 * variable, form 0 has the exact bytes, as etcdctl sends them, and form 1 has no mark and no line ending. */
struct password_forms {
    char form[4][NAME_BYTES]; /* only password_logins_read() uses more than two */
    size_t count;             /* form 1 does not count if it equals form 0, or cannot be a password */
};

/* Cleanse `out` later, also after a failure. */
USHER_MUST_CHECK bool password_forms_read(const struct tls_settings *settings, struct password_forms *out,
                                          struct usher_error *err);
/* The passwords that a login tries: the forms above, and then those of the file PASSWORD-FILE.previous, if it is
 * usable. That file keeps the agent logged in while the password is being changed. Cleanse `out` later, also after a
 * failure. */
USHER_MUST_CHECK bool password_logins_read(const struct tls_settings *settings, struct password_forms *out,
                                           struct usher_error *err);
/* Reads one of those passwords; `form` wraps around. Cleanse `out` later. */
USHER_MUST_CHECK bool password_read(const struct tls_settings *settings, size_t form, char out[NAME_BYTES],
                                    struct usher_error *err);
/* Completes the sentence "the password ..." if it has characters that its author may not have intended; else NULL. */
const char *password_oddity(const struct tls_settings *settings);

/* Checks whether an etcd restored from the snapshot at `path` would accept the agent's user and password. Returns
 * TRI_UNKNOWN if the agent has no password, or the user's entry cannot be read. Costs one bcrypt hash, about 60 ms.
 * The previous password does not count, because a restore would silently undo the change. */
enum tri password_matches_snapshot(const struct tls_settings *settings, const char *path);

enum { PASSWORD_USERS_BYTES = NAME_BYTES + 16 };

/* Implements --reset-root-password: gives root and the agent's user the agent's password in the snapshot at `path`, as
 * --enable-auth does in a new cluster. A user that is missing or has no password is skipped, and an agent without a
 * user changes nothing. The same snapshot and password always give the same file. `out_users` names those whose
 * password changed, such as "root and usher"; "" if none did.
 *
 * The file is changed in place, and is invalid after a failure or a kill. So it must be a verified copy that nothing
 * else uses yet. Reads the whole file if it changes. */
USHER_MUST_CHECK bool password_reset_in_snapshot(const struct tls_settings *settings, const char *path,
                                                 char out_users[PASSWORD_USERS_BYTES], struct usher_error *err);
