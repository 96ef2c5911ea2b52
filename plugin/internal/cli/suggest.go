package cli

import (
	"fmt"
	"strings"
)

const maxSuggestedBytes = 64

// Suggest returns ` Did you mean "X"?` for the candidate that is nearest to the word, or nothing if none is near.
func Suggest(word string, candidates []string) string {
	word = strings.TrimLeft(word[:min(len(word), maxSuggestedBytes)], "-")
	if len(word) < 2 {
		return ""
	}
	limit, best := 2, ""
	if len(word) > 4 {
		limit = 3
	}
	for _, candidate := range candidates {
		name := strings.TrimLeft(candidate, "-")
		distance := editDistance(word, name)
		if len(word) > 2 && strings.HasPrefix(name, word) {
			distance = 1
		}
		if distance < limit {
			limit, best = distance, candidate
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf(" Did you mean %q?", best)
}

// editDistance counts two swapped letters as one edit, because that is the most common typing mistake.
func editDistance(a, b string) int {
	distances := make([][]int, len(a)+1)
	for i := range distances {
		distances[i] = make([]int, len(b)+1)
		for j := range distances[i] {
			if i == 0 || j == 0 {
				distances[i][j] = i + j
				continue
			}
			replaced := distances[i-1][j-1]
			if a[i-1] != b[j-1] {
				replaced++
			}
			distances[i][j] = min(distances[i-1][j]+1, distances[i][j-1]+1, replaced)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				distances[i][j] = min(distances[i][j], distances[i-2][j-2]+1)
			}
		}
	}
	return distances[len(a)][len(b)]
}
