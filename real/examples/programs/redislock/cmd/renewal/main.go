// Add one to the stock, and renew the lock during the work.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/bsm/redislock"
	"github.com/redis/go-redis/v9"
)

func addOne(ctx context.Context, client *redis.Client, lock *redislock.Lock, work time.Duration) error {
	fmt.Println("working")
	stock, err := client.Get(ctx, "stock").Int()
	if err != nil && !errors.Is(err, redis.Nil) {
		return err
	}
	const step = 10 * time.Second
	for ; work > step; work -= step {
		time.Sleep(step) // a step of the actual work
		if err := lock.Refresh(ctx, 30*time.Second, nil); err != nil {
			return err
		}
	}
	time.Sleep(work)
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
	waiting, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	lock, err := redislock.Obtain(waiting, client, "lock:stock", 30*time.Second,
		&redislock.Options{RetryStrategy: redislock.LinearBackoff(200 * time.Millisecond)})
	check("error", err)

	err = addOne(ctx, client, lock, work)
	if err != nil {
		fmt.Println("error:", err)
	}
	check("release failed", lock.Release(ctx))
	if err != nil {
		os.Exit(1)
	}
}
