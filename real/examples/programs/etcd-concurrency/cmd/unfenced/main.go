// Add one to the stock, one worker at a time.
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

	done := make(chan error)
	go func() { done <- addOne(ctx, client, work, session.Done()) }()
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
