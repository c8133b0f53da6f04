// Redlock by redsync. The argument lists the hosts of the Redis servers.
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

func main() {
	var pools []pool.Pool
	for host := range strings.SplitSeq(os.Args[1], ",") {
		options := &redis.Options{Addr: host + ":6379", ContextTimeoutEnabled: true}
		pools = append(pools, goredis.NewPool(redis.NewClient(options)))
	}
	locks := redsync.New(pools...)
	protocol.Serve(func(name string, ttl, wait time.Duration) (*protocol.Grant, error) {
		ctx, cancel := context.WithTimeout(context.Background(), wait)
		defer cancel()
		mutex := locks.NewMutex(name, redsync.WithExpiry(ttl), redsync.WithTries(math.MaxInt))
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
