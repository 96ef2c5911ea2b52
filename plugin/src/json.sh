# Reads the agent's JSON, and writes the result of `-o json`.
result='' last_error=''
error_file='' # carries `last_error` out of a subshell

# Turns one JSON object into lines of "PATH<tab>VALUE", such as "snapshots.0.bytes<tab>4096". Null values are left out, and control characters
# become spaces. Prints nothing and fails unless the object is complete: `kubectl exec` can lose the end of the output and still exit with 0.
flatten_json() {
    LC_ALL=C awk '
        function path(i, text) { for (i = 1; i <= depth; i++) text = text (i > 1 ? "." : "") key[i]; return text }
        function value(text) { if (depth < 1) is_bad = 1; lines[++count] = path() "\t" text }
        function structure(text, i, c, word) {
            for (i = 1; i <= length(text); i++) {
                c = substr(text, i, 1)
                if (c !~ /[][{},: \t\r]/) { word = word c; continue }
                if (word != "" && word != "null") value(word)
                word = ""
                if (c == "{" || c == "[") { if (is_closed || (depth == 0 && c == "[")) is_bad = 1; is_object[++depth] = wants_key = c == "{"; key[depth] = 0 }
                else if (c == "}" || c == "]") { is_closed = --depth == 0; wants_key = 0 }
                else if (c == "," && is_object[depth]) wants_key = 1
                else if (c == ",") key[depth]++
            }
            if (word != "") is_bad = 1
        }
        { json = json $0 " " }
        END {
            gsub(/[\001-\037\177]/, " ", json); gsub(/\\\\/, "\001", json); gsub(/\\"/, "\002", json)
            pieces = split(json, piece, "\"")
            for (n = 1; n <= pieces; n++) {
                text = piece[n]
                if (n % 2 == 1) { structure(text); continue }
                gsub(/\\[bfnrt]|\\u00[01][0-9A-Fa-f]/, " ", text); gsub(/\002/, "\"", text)
                for (plain = ""; (at = index(text, "\001")) > 0; text = substr(text, at + 1)) plain = plain substr(text, 1, at - 1) "\\"
                if (wants_key) { key[depth] = plain text; wants_key = 0 } else value(plain text)
            }
            if (is_bad || !is_closed || depth != 0 || pieces % 2 == 0) exit 1
            for (n = 1; n <= count; n++) print lines[n]
        }'
}

json_field() { # JSON PATH
    flatten_json <<<"$1" | awk -F'\t' -v path="$2" '$1 == path { print $2 }'
}
is_json() { flatten_json <<<"$1" >/dev/null; }

# Prints TEXT as a JSON string, or null if it is empty.
json_string() { # TEXT
    local text backslash=\\
    [ -n "$1" ] || { printf null; return; }
    text=$(printf %s "$1" | LC_ALL=C tr '\000-\037\177' ' ' | LC_ALL=C sed "s/[$backslash$backslash\"]/$backslash$backslash&/g")
    printf '"%s"' "$text"
}

# Prints the words as a JSON array of strings.
json_strings() {
    local word list=''
    for word in "$@"; do list="$list${list:+,}$(json_string "$word")"; done
    printf '[%s]' "$list"
}

output_help() {
    say 'output flags:'
    say '  -o, --output table|json      json: print one line of JSON, and all other text on standard error'
}

# With -o json, standard output carries exactly one object: `result`, or else one with "ok" and the last error.
begin_json_output() {
    [ "$output" = json ] || return 0
    make_scratch
    error_file=$scratch/error
    exec 8>&1 1>&2
    at_exit print_json_result
    trap interrupted TERM HUP # otherwise the exit handlers would see the status of the last command
}

print_json_result() {
    local ok=false
    [ "$exit_code" -ne 0 ] || ok=true
    [ -n "$result" ] || result="{\"ok\":$ok,\"message\":$(json_string "$last_error")}"
    say "$result" >&8
}
