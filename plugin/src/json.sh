# Reads the agent's JSON, and writes the result of `-o json`.
result='' last_error=''
error_file='' # carries `last_error` out of a subshell

# The only JSON parser of the plugin. It prints nothing and fails unless all of its input is valid, complete and free of duplicate keys:
# `kubectl exec` can lose the end of the output and still exit with 0.
#   object, array   reads one such value, and prints a line "PATH<tab>VALUE" for each scalar in it, such as "snapshots.0.bytes<tab>4096"
#   sequence        reads any number of objects, and prints them like the elements of an array
#   lines           reads any number of objects, and prints each as one line of JSON
# The path "snapshots.#" has the length of that array. A null has an empty VALUE. Control characters become spaces.
read_json() { # object|array|sequence|lines
    LC_ALL=C awk -v mode="$1" '
        function reject() { is_bad = 1; exit }
        function emit(path, text) { if (mode != "lines") lines[++count] = path "\t" text }
        function code_at(text, at,   i, code) {
            if (substr(text, at, 4) !~ /^[0-9A-Fa-f][0-9A-Fa-f][0-9A-Fa-f][0-9A-Fa-f]$/) reject()
            for (i = 0; i < 4; i++) code = code * 16 + index("123456789abcdef", tolower(substr(text, at + i, 1)))
            return code
        }
        function utf8(code,   text, limit) {
            if (code < 32 || (code >= 127 && code < 160)) return " "
            if (code < 128) return sprintf("%c", code)
            if (code >= 55296 && code < 57344) code = 65533
            for (limit = 64; code >= limit; limit /= 2) { text = sprintf("%c", 128 + code % 64) text; code = int(code / 64) }
            return sprintf("%c", 256 - 2 * limit + code) text
        }
        function unescaped(text,   done, at, c, code, low) {
            while ((at = index(text, "\\")) > 0) {
                done = done substr(text, 1, at - 1); c = substr(text, at + 1, 1); text = substr(text, at + 2)
                if (index("\"\\/", c)) done = done c
                else if (index("bfnrt", c)) done = done " "
                else if (c != "u") reject()
                else {
                    code = code_at(text, 1); low = substr(text, 5, 2) == "\\u" ? code_at(text, 7) : 0
                    if (int(code / 1024) == 54 && int(low / 1024) == 55) { code = 65536 + code % 1024 * 1024 + low % 1024; text = substr(text, 7) }
                    done = done utf8(code); text = substr(text, 5)
                }
            }
            return done text
        }
        function take_key(text) {
            gsub(/[%.#]/, "%&", text) # no key can pass for a path
            if (index(keys[depth], "\t" text "\t")) reject()
            keys[depth] = keys[depth] text "\t"; key[depth] = text; wants = ":"
        }
        function take_value(kind, text,   path) {
            if (depth == 0 && (kind != (mode == "array" ? "[" : "{") || (size[0] > 0 && is_single))) reject()
            path = prefix[depth] (closer[depth] == "}" ? key[depth] : size[depth]++)
            if (kind == "string" || kind == "literal") { emit(path, text); wants = ","; return }
            if (kind != "{" && kind != "[") reject()
            depth++
            prefix[depth] = depth == 1 && is_single ? "" : path "."
            closer[depth] = kind == "{" ? "}" : "]"; wants = kind == "{" ? "key" : "value"; size[depth] = 0; keys[depth] = "\t"
        }
        function take(kind, raw, text) {
            if (mode == "lines") compact = compact raw
            if (kind == closer[depth] && (wants == "," || previous == "{" || previous == "[")) {
                if (kind == "]") emit(prefix[depth] "#", size[depth])
                wants = --depth > 0 ? "," : "value"
                if (depth == 0 && mode == "lines") { lines[++count] = compact; compact = "" }
            }
            else if (wants == "value") take_value(kind, text)
            else if (wants == "key" && kind == "string") take_key(text)
            else if (wants == kind) wants = kind == "," && closer[depth] == "}" ? "key" : "value"
            else reject()
            previous = kind
        }
        function take_unquoted(text,   word) {
            for (; text != ""; text = substr(text, length(word) + 1)) {
                word = substr(text, 1, 1)
                if (word == " ") continue
                if (index("{}[]:,", word)) { take(word, word); continue }
                if (!match(text, /^(true|false|null|-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?)/)) reject()
                word = substr(text, 1, RLENGTH)
                take("literal", word, word == "null" ? "" : word)
            }
        }
        BEGIN { depth = 0; wants = "value"; is_single = mode == "object" || mode == "array" }
        {
            gsub(/[\001-\037\177]/, " ")
            pieces = split($0, piece, "\"")
            for (n = 1; n <= pieces; n++) {
                take_unquoted(piece[n])
                if (n++ == pieces) break
                for (string = piece[n]; n < pieces && match(piece[n], /\\+$/) && RLENGTH % 2 == 1; string = string "\"" piece[n]) n++
                if (n == pieces) reject()
                take("string", "\"" string "\"", unescaped(string))
            }
        }
        END {
            if (is_bad || depth != 0 || (is_single && size[0] == 0)) exit 1
            if (mode == "sequence") emit("#", size[0] + 0)
            for (n = 1; n <= count; n++) print lines[n]
        }'
}

# Like read_json, followed by an awk PROGRAM that finds each VALUE in json[PATH]. The program does not run if the input is invalid.
query_json() { # object|array|sequence PROGRAM
    local values
    values=$(read_json "$1") || return
    LC_ALL=C awk -F'\t' '{ json[$1] = $2 "" } END { '"$2"' }' <<<"$values"
}

# Fails if JSON is not an object, or has no scalar at PATH.
json_field() { query_json object 'if (!("'"$2"'" in json)) exit 1; print json["'"$2"'"]' <<<"$1"; } # JSON PATH
json_items() { # JSON PATH: prints each scalar of that array on a line. Fails if there is no such array
    query_json object 'at = "'"$2"'."; if (!((at "#") in json)) exit 1; for (n = 0; n < json[at "#"] + 0; n++) print json[at n]' <<<"$1"
}
is_json() { read_json object <<<"$1" >/dev/null; }

# Prints OBJECT, which must have a field, with FIELDS before its own.
with_json_fields() { say "{$1,${2#*\{}"; } # FIELDS OBJECT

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
    say "$(tr -d '\r\n' <<<"$result")" >&8
}
