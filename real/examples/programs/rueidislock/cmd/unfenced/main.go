// Add one to the stock, one worker at a time.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"
)

var errLost = errors.New("the lock is lost")

func addOne(ctx context.Context, client rueidis.Client, work time.Duration) error {
	fmt.Println("working")
	stock, err := client.Do(ctx, client.B().Get().Key("stock").Build()).AsInt64()
	if err != nil && !rueidis.IsRedisNil(err) {
		return err
	}
	time.Sleep(work) // the actual work
	if ctx.Err() != nil {
		return errLost
	}
	if err := client.Do(ctx, client.B().Set().Key("stock").Value(fmt.Sprint(stock+1)).Build()).Error(); err != nil {
		return err
	}
	fmt.Println("stock:", stock+1)
	return nil
}

// check prints an error as one line, and exits.
func check(label string, err error) {
	if err != nil {
		fmt.Println(label+":", strings.Join(strings.Fields(err.Error()), " "))
		os.Exit(1)
	}
}

func main() {
	seconds := "0.5"
	if len(os.Args) > 1 {
		seconds = os.Args[1]
	}
	work, err := time.ParseDuration(seconds + "s")
	check("error", err)

	locker, err := rueidislock.NewLocker(rueidislock.LockerOption{
		ClientOption:   rueidis.ClientOption{InitAddress: []string{"127.0.0.1:6379"}},
		KeyMajority:    1, // there is one Redis
		NoLoopTracking: true,
	})
	check("error", err)
	defer locker.Close()
	client := locker.Client()

	// A deadline on the context would also end the lock, so a timer limits the wait.
	waiting, cancel := context.WithCancel(context.Background())
	timer := time.AfterFunc(10*time.Minute, cancel)
	ctx, release, err := locker.WithContext(waiting, "stock")
	check("error", err)
	timer.Stop()

	done := make(chan error)
	go func() { done <- addOne(ctx, client, work) }()
	select {
	case err = <-done:
	case <-ctx.Done():
		fmt.Println("lock lost: its context was cancelled")
		err = <-done
	}
	if err != nil && !errors.Is(err, errLost) {
		fmt.Println("error:", err)
	}
	release()
	if err != nil {
		os.Exit(1)
	}
}
