package cli

import (
	"slices"
	"strings"
	"testing"
)

func TestPlainRemovesWhatATerminalWouldExecute(t *testing.T) {
	for text, want := range map[string]string{
		"a\x1b[2Jb":    "a[2Jb",
		"a\u009b2Jb":   "a2Jb",
		"a\rb\x00\x7f": "ab",
		"a\tb\nc":      "a\tb\nc",
		"größer → 日本語": "größer → 日本語",
	} {
		if got := Plain(text); got != want {
			t.Errorf("Plain(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestShellWordsQuotesWhatAShellWouldInterpret(t *testing.T) {
	got := ShellWords("--from=s3://a/b", "", "Bob's cluster", "$(id)", "a\n")
	if want := `--from=s3://a/b '' 'Bob'\''s cluster' '$(id)' 'a` + "\n'"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestWithoutTokenHidesBothSpellings(t *testing.T) {
	got := WithoutToken([]string{"--token", "secret", "-y", "--token=secret"})
	if want := []string{"--token", "TOKEN", "-y", "--token=TOKEN"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLineWriterJoinsPiecesAndLimitsALine(t *testing.T) {
	var lines []string
	writer := &LineWriter{OnLine: func(line string) { lines = append(lines, line) }}
	long := strings.Repeat("x", maxLineBytes)
	for _, piece := range []string{"fir", "st\n\nsec\x1bond\n", long, "last"} {
		if count, err := writer.Write([]byte(piece)); count != len(piece) || err != nil {
			t.Fatalf("Write returned %d, %v", count, err)
		}
	}
	writer.Flush()
	if !slices.Equal(lines, []string{"first", "", "second", long, "last"}) {
		t.Errorf("got %.20q", lines)
	}
}

func TestSuggest(t *testing.T) {
	candidates := []string{"status", "snapshot", "migrate", "--from"}
	for word, want := range map[string]string{
		"stauts": "status", "snap": "snapshot", "migarte": "migrate", "--form": "--from",
		"xyzzy": "", "s": "", "": "", strings.Repeat("a", 1<<20): "",
	} {
		if want != "" {
			want = ` Did you mean "` + want + `"?`
		}
		if got := Suggest(word, candidates); got != want {
			t.Errorf("Suggest(%.20q) = %q, want %q", word, got, want)
		}
	}
}
