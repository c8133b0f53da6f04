// Add one to the stock, one worker at a time, even when a worker loses its lock without noticing.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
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
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{"127.0.0.1:2379"}})
	check("error", err)
	defer etcd.Close()
	session, err := concurrency.NewSession(etcd)
	check("error", err)
	defer session.Close()

	mutex := concurrency.NewMutex(session, "/locks/stock")
	waiting, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	check("error", mutex.Lock(waiting))
	token := mutex.Header().Revision

	done := make(chan error)
	go func() { done <- addOne(ctx, client, work, token, session.Done()) }()
	select {
	case err = <-done:
	case <-session.Done():
		fmt.Println("lock lost: the session has ended")
		err = <-done
	}
	if err != nil && !errors.Is(err, errLost) {
		fmt.Println("error:", err)
	}
	check("release failed", mutex.Unlock(ctx))
	if err != nil {
		os.Exit(1)
	}
}
