// Add one to the stock, one worker at a time, even when a worker loses its lock without noticing.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/redis/go-redis/v9"
)

var errLost = errors.New("the lock is lost")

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

func addOne(ctx context.Context, client *redis.Client, work time.Duration, token int64, lost <-chan struct{}) error {
	fmt.Println("working")
	stock, err := accessStock(ctx, client, token)
	if err != nil {
		return err
	}
	time.Sleep(work) // the actual work
	select {
	case <-lost:
		return errLost
	default:
	}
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
	consul, err := api.NewClient(api.DefaultConfig()) // 127.0.0.1:8500
	check("error", err)
	owner := rand.Text()
	lock, err := consul.LockOpts(&api.LockOptions{Key: "locks/stock", Value: []byte(owner)})
	check("error", err)

	waiting, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	lost, err := lock.Lock(waiting.Done())
	check("error", err)
	if lost == nil {
		check("error", errors.New("the lock is still taken after ten minutes"))
	}

	// Lock does not return the index, and another worker may have the lock by the time that it is read.
	key, _, err := consul.KV().Get("locks/stock", &api.QueryOptions{RequireConsistent: true})
	check("error", err)
	if key == nil || string(key.Value) != owner {
		check("error", errors.New("another worker has got the lock since"))
	}
	token := int64(key.LockIndex)

	done := make(chan error)
	go func() { done <- addOne(ctx, client, work, token, lost) }()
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
