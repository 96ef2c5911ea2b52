package valuesfile

import (
	"fmt"
	"io"
	"os"
)

// maxBytes is generous: Helm stores a release with its values in a Secret of at most 1 MiB, compressed.
const maxBytes = 16 << 20

// ReadText fails for more than 16 MiB.
func ReadText(from io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(from, maxBytes+1))
	if len(text) > maxBytes {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxBytes>>20)
	}
	return text, err
}

// ReadFile is ReadText for a file.
func ReadFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return ReadText(file)
}
