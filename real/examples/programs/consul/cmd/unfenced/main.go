// Add one to the stock, one worker at a time.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/redis/go-redis/v9"
)

var errLost = errors.New("the lock is lost")

func addOne(ctx context.Context, client *redis.Client, work time.Duration, lost <-chan struct{}) error {
	fmt.Println("working")
	stock, err := client.Get(ctx, "stock").Int()
	if err != nil && !errors.Is(err, redis.Nil) {
		return err
	}
	time.Sleep(work) // the actual work
	select {
	case <-lost:
		return errLost
	default:
	}
	if err := client.Set(ctx, "stock", stock+1, 0).Err(); err != nil {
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

	ctx := context.Background()
	client := redis.NewClient(&redis.Options{Addr: "127.0.0.1:6379"})
	consul, err := api.NewClient(api.DefaultConfig()) // 127.0.0.1:8500
	check("error", err)
	lock, err := consul.LockKey("locks/stock")
	check("error", err)

	waiting, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	lost, err := lock.Lock(waiting.Done())
	check("error", err)
	if lost == nil {
		check("error", errors.New("the lock is still taken after ten minutes"))
	}

	done := make(chan error)
	go func() { done <- addOne(ctx, client, work, lost) }()
	select {
	case err = <-done:
	case <-lost:
		fmt.Println("lock lost: its channel was closed")
		err = <-done
	}
	if err != nil && !errors.Is(err, errLost) {
		fmt.Println("error:", err)
	}
	check("release failed", lock.Unlock())
	if err != nil {
		os.Exit(1)
	}
}
