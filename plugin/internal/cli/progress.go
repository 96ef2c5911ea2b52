package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

const (
	progressEvery = 4 * time.Second
	reminderEvery = time.Minute
)

// ticker prints the current activity at intervals, also while the command is blocked in a call.
type ticker struct {
	out io.Writer

	mutex      sync.Mutex
	activity   string
	since      time.Time
	remindedAt time.Time
	timer      *time.Timer // nil while there is no activity
}

func newTicker(out io.Writer) *ticker { return &ticker{out: out} }

// show keeps the rhythm when one activity follows another, so a series of short steps is reported too.
func (t *ticker) show(activity string) (previous string) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	previous, t.activity = t.activity, strings.ReplaceAll(Plain(activity), "\n", " ")
	if t.activity != previous {
		t.since = time.Now()
	}
	switch {
	case t.activity == "" && t.timer != nil:
		t.timer.Stop()
		t.timer = nil
	case t.activity != "" && t.timer == nil:
		t.remindedAt = time.Now()
		t.timer = time.AfterFunc(progressEvery, t.print)
	}
	return previous
}

func (t *ticker) print() {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if t.timer == nil {
		return
	}
	line := fmt.Sprintf("  %s (%.0fs)", t.activity, time.Since(t.since).Seconds())
	_, _ = fmt.Fprintln(t.out, wrap("", line, columnsOf(t.out)))
	if time.Since(t.remindedAt) >= reminderEvery {
		_, _ = fmt.Fprintln(t.out, "  Ctrl-C stops waiting, and prints what has been changed and how to continue.")
		t.remindedAt = time.Now()
	}
	t.timer.Reset(progressEvery)
}

// Pause waits between two polls. It returns the context's error if that ends first, so a loop that checks the result
// ends on Ctrl-C.
func Pause(ctx context.Context, duration time.Duration) error {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
		return ctx.Err()
	case <-ctx.Done():
		return ctx.Err()
	}
}
