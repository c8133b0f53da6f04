// Redlock by redsync. The argument lists the hosts of the Redis servers. With a second one, they are one Redis Cluster.
package main

import (
	"context"
	"errors"
	"math"
	"os"
	"strings"
	"time"

	"example.com/systems/protocol"
	"github.com/go-redsync/redsync/v4"
	pool "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

// connect returns the pools, and the prefix of all keys.
func connect() (pools []pool.Pool, prefix string) {
	addresses := strings.Split(strings.ReplaceAll(os.Args[1], ",", ":6379,")+":6379", ",")
	if len(os.Args) > 2 {
		cluster := redis.NewClusterClient(&redis.ClusterOptions{
			Addrs:                      addresses,
			ContextTimeoutEnabled:      true,
			DialTimeout:                200 * time.Millisecond,
			DialerRetries:              1,
			ReadTimeout:                500 * time.Millisecond,
			ClusterStateReloadInterval: time.Second,
		})
		// This hash tag has slot 0.
		return []pool.Pool{goredis.NewPool(cluster)}, "{06S}"
	}
	for _, address := range addresses {
		options := &redis.Options{Addr: address, ContextTimeoutEnabled: true}
		pools = append(pools, goredis.NewPool(redis.NewClient(options)))
	}
	return pools, ""
}

func main() {
	pools, prefix := connect()
	locks := redsync.New(pools...)
	protocol.Serve(func(name string, ttl, wait time.Duration) (*protocol.Grant, error) {
		ctx, cancel := context.WithTimeout(context.Background(), wait)
		defer cancel()
		mutex := locks.NewMutex(prefix+name, redsync.WithExpiry(ttl), redsync.WithTries(math.MaxInt))
		if err := mutex.LockContext(ctx); errors.Is(err, redsync.ErrFailed) {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		release := func() error {
			_, err := mutex.Unlock()
			return err
		}
		return &protocol.Grant{Until: mutex.Until(), Release: release}, nil
	})
}
