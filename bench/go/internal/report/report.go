// Package report is how the programs of the benchmark talk to its harness: JSON lines out, lines in.
package report

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// Event prints that something happened; `at` becomes milliseconds since the epoch.
func Event(name string, at time.Time, more map[string]any) {
	line := map[string]any{"event": name, "at": float64(at.UnixMicro()) / 1000}
	for key, value := range more {
		line[key] = value
	}
	Check(json.NewEncoder(os.Stdout).Encode(line))
}

// Changes says that the server is ready and makes one change for each line of standard input.
// What `prepare` does is off the clock; the function that it returns publishes.
func Changes(prepare func(revision int) func()) {
	Event("ready", time.Now(), nil)
	lines := bufio.NewScanner(os.Stdin)
	for revision := 1; lines.Scan(); revision++ {
		publish := prepare(revision)
		at := time.Now()
		publish()
		Event("published", at, nil)
	}
}

// Check ends the program at an error: a run in which anything failed gives no figure.
func Check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// Must is Check for calls that give a value.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}
