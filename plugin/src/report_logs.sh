# The filter of `report` for the logs of all containers but the agent's. etcd logs keys, tokens and its environment, and another
# container may log anything. So a line is kept only if it has one of etcd's formats, and then only its known parts.

# The fields of etcd's JSON log that are kept, as a pattern.
allowed_log_fields() {
    paste -sd'|' - <<'TEXT'
level|ts|logger|caller|msg|error|took|duration|time spent|retry-timeout|name|path|address|remote-addr|alarm|from|to|size|index|term|revision
[a-z-]*(member|peer|cluster|leader|sender|receiver)-ids?
[a-z-]+-(index|term|revision|size|bytes|count|urls?|version|duration|interval|dir|active|learner)
TEXT
}

# The packages of etcd whose messages are constant, or have only IDs and addresses outside of quotes, as a pattern.
allowed_log_sources() {
    paste -sd'|' - <<'TEXT'
etcdmain|embed|etcdserver|etcdhttp|api|v3rpc|v3compactor|membership|rafthttp|raft|raft@v[0-9a-z.-]+|v3@v[0-9a-z.-]+|version|schema
storage|mvcc|backend|wal|snap|lease|txn|apply|read|traceutil|fileutil|netutil|osutil|transport
TEXT
}

log_filter_functions() {
    cat <<'AWK'
function start_of(text) { return match(text, /["{\\]|=[^(]|\(\/|[Kk]ey[:[]|Seen: /) ? substr(text, 1, RSTART - 1) "[withheld]" : text }
function json_value(raw) {
    sub(/^"Get \\"https?:[^"\\]*\\": /, "\"", raw) # the cause of a failed request follows its quoted URL
    if (raw ~ /^"/) return "\"" start_of(substr(raw, 2, length(raw) - 2)) "\""
    return raw ~ /[\\=]/ ? "\"[withheld]\"" : raw
}
# Stops at the first nested object, and at the end of a truncated line.
function json_line(rest,   name, raw, kept, dropped) {
    for (rest = substr(rest, 2); match(rest, /^"[A-Za-z0-9 _-]+":/); rest = substr(rest, length(raw) + 2)) {
        name = substr(rest, 2, RLENGTH - 3); rest = substr(rest, RLENGTH + 1)
        if (!match(rest, /^("([^"\\]|\\.)*"|[-+.0-9a-z]+|\[("([^"\\]|\\.)*",?)*\])/)) { dropped = dropped " " name " ..."; break }
        raw = substr(rest, 1, RLENGTH)
        if (name ~ fields) kept = kept ",\"" name "\":" json_value(raw); else dropped = dropped " " name
    }
    return "{" substr(kept, 2) (dropped == "" ? "" : ",\"[withheld]\":\"" substr(dropped, 2) "\"") "}"
}
# "DATE TIME LEVEL | PACKAGE: MESSAGE", the default format of etcd 3.4.
function text_line(line,   at, text, package, took) {
    at = index(line, " | ") + 2; text = substr(line, at + 1)
    package = text; sub(/: .*/, "", package); sub(/.*\//, "", package)
    if (package !~ "^(" sources ")$" || package == "traceutil") return substr(line, 1, at) "[withheld]"
    if (match(text, /" took too long \([0-9.]+m?s\) to execute$/)) took = substr(text, RSTART + 1)
    return substr(line, 1, at) start_of(text) took
}
function allowed_line(line) {
    if (line ~ "^[{]\"level\":\"[a-z]+\",\"ts\":\"[^\"]*\",(\"logger\":\"[a-z.-]+\",)?\"caller\":\"(" sources ")/") { is_etcd = 1; return json_line(line) }
    if (line ~ /^[0-9-]+ [0-9:.]+ [CEWNID] \| [a-z0-9\/]+: /) { is_etcd = 1; return text_line(line) }
    if (line ~ /^(raft[0-9\/]+ [0-9:]+ [A-Z]+: |etcd-usher-exec: )/) { is_etcd = 1; return start_of(line) }
    if (line ~ /^flag provided but not defined: -[a-z0-9-]+$/ || line ~ /^\t[A-Za-z0-9_.\/@-]+\.go:[0-9]+( \+0x[0-9a-f]+)?$/) return line
    if (is_etcd && line ~ /^(panic|fatal error): /) return start_of(line)
    return ""
}
function count_withheld() { if (withheld) print "[withheld] " withheld (withheld == 1 ? " line" : " lines"); withheld = 0 }
AWK
}

allowed_log_text() {
    local functions fields sources
    functions=$(log_filter_functions) fields=$(allowed_log_fields) sources=$(allowed_log_sources)
    LC_ALL=C tr -d '\000-\010\013-\037\177' | LC_ALL=C awk -v fields="^($fields)\$" -v sources="$sources" "$functions"'
        { line = allowed_line(substr($0, 1, 8192)) }
        line == "" { withheld++; next }
        { count_withheld(); print line }
        END { count_withheld() }'
}
