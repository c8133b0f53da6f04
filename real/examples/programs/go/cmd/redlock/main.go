// Add one to the stock, one worker at a time.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

func addOne(ctx context.Context, client *redis.Client, work time.Duration) error {
	fmt.Println("working")
	stock, err := client.Get(ctx, "stock").Int()
	if err != nil && !errors.Is(err, redis.Nil) {
		return err
	}
	time.Sleep(work) // the actual work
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
	mutex := redsync.New(
		goredis.NewPool(redis.NewClient(&redis.Options{Addr: "127.0.0.1:6380"})),
		goredis.NewPool(redis.NewClient(&redis.Options{Addr: "127.0.0.1:6381"})),
		goredis.NewPool(redis.NewClient(&redis.Options{Addr: "127.0.0.1:6382"})),
	).NewMutex("lock:stock",
		redsync.WithRetryDelay(200*time.Millisecond), redsync.WithTries(3000)) // wait for up to ten minutes
	check("error", mutex.LockContext(ctx))

	err = addOne(ctx, client, work)
	if err != nil {
		fmt.Println("error:", err)
	}
	if released, err := mutex.UnlockContext(ctx); !released {
		check("release failed", err)
		check("release failed", errors.New("Unlock returned false"))
	}
	if err != nil {
		os.Exit(1)
	}
}
