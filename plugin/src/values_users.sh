# The source's application users, for `kubectl usher values` (docs/applications.md).
users_value='' # continues the line of `auth`

# The target's Job takes the passwords from the copied Secret, and writes a Secret for each user with the target's URL.
application_users() {
    local users
    users=$(generated_setting users)
    [ -n "$users" ] || return 0
    to_run "before you install the target, copy the passwords of the application users. Otherwise the target generates others, which etcd does not accept" \
        "$(copy_secret_command "$set-users" "$new-users")"
    users_value=", users: $users"
}

published_ca() { case $(generated_setting publish) in *'"caConfigMap"'*) say "  publishCa: true" ;; esac; }
