// Add one to the stock, one worker at a time, even when a worker loses its lock without noticing.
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

// Reads the stock, or changes it if there is a new value. Returns nothing if a newer token has been here.
// Reading registers the token, too: otherwise an older worker could still overwrite what a newer one has just read.
var script = redis.NewScript(`
	if tonumber(ARGV[1]) < tonumber(redis.call('GET', KEYS[2]) or 0) then return nil end
	redis.call('SET', KEYS[2], ARGV[1])
	if ARGV[2] then redis.call('SET', KEYS[1], ARGV[2]) end
	return tonumber(redis.call('GET', KEYS[1]) or 0)`)

func accessStock(ctx context.Context, client *redis.Client, tokenAndValue ...any) (int, error) {
	stock, err := script.Run(ctx, client, []string{"stock", "stock:newest-token"}, tokenAndValue...).Int()
	if errors.Is(err, redis.Nil) {
		err = errors.New("refused, because another worker has got the lock since")
	}
	return stock, err
}

func addOne(ctx context.Context, client *redis.Client, work time.Duration) error {
	fmt.Println("working")
	token, err := client.Incr(ctx, "stock:token").Result()
	if err != nil {
		return err
	}
	stock, err := accessStock(ctx, client, token)
	if err != nil {
		return err
	}
	time.Sleep(work) // the actual work
	if _, err := accessStock(ctx, client, token, stock+1); err != nil {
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
	mutex := redsync.New(goredis.NewPool(client)).NewMutex("lock:stock",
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
