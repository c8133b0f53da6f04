// Package native has the helpers of the programs that show a bug without fencepost.
// systems/libraries/show-bugs.sh runs them.
package native

import (
	"context"
	"fmt"
	"os"
	"time"
)

// Check panics on an error.
func Check(err error) {
	if err != nil {
		panic(err)
	}
}

// Must returns the value, or panics on an error.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// Socket returns the Unix socket of the server, which is the program's argument.
func Socket() string {
	return os.Args[1]
}

// Compare runs an experiment without and with the way round. It panics unless only the first run does harm.
func Compare(harm string, happens func(wayRound bool) bool) {
	usual, careful := happens(false), happens(true)
	fmt.Printf("%s: %t; with the way round: %t\n", harm, usual, careful)
	if !usual || careful {
		panic("unexpected result")
	}
}

// Overlaps reports whether the contexts of two holders are both live, and prints for how long.
func Overlaps(first, second context.Context) bool {
	if first.Err() != nil {
		return false
	}
	start := time.Now()
	<-first.Done()
	fmt.Printf("both contexts were live for %.1f s\n", time.Since(start).Seconds())
	return second.Err() == nil
}
