// Redlock by redsync. The argument lists the hosts of the Redis servers.
// The second argument `cluster` makes them one Redis Cluster, and `defaults` sets no option of go-redis.
package main

import (
	"context"
	"errors"
	"math"
	"os"
	"slices"
	"time"

	"example.com/systems/protocol"
	"github.com/go-redsync/redsync/v4"
	pool "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

// connect returns the pools, and the prefix of all keys.
func connect() (pools []pool.Pool, prefix string) {
	addresses := protocol.Addresses("6379")
	if slices.Contains(os.Args, "cluster") {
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
		options := &redis.Options{Addr: address, ContextTimeoutEnabled: !slices.Contains(os.Args, "defaults")}
		pools = append(pools, goredis.NewPool(redis.NewClient(options)))
	}
	return pools, ""
}

// outcome tells a lock that is no longer held from other failures of Extend and Unlock.
func outcome(_ bool, err error) error {
	if _, isTaken := errors.AsType[*redsync.ErrTaken](err); isTaken {
		return protocol.ErrRefused
	}
	if _, isUnknown := errors.AsType[*redsync.RedisError](err); isUnknown {
		return err
	}
	return protocol.RefusedIf(err, redsync.ErrLockAlreadyExpired, redsync.ErrExtendFailed)
}

func main() {
	pools, prefix := connect()
	locks := redsync.New(pools...)
	protocol.Serve(func(ctx context.Context, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
		mutex := locks.NewMutex(prefix+name, redsync.WithExpiry(ttl), redsync.WithTries(math.MaxInt))
		lock := func(wait time.Duration) error {
			ctx, cancel := context.WithTimeout(ctx, wait)
			defer cancel()
			return protocol.RefusedIf(mutex.LockContext(ctx), redsync.ErrFailed)
		}
		if err := lock(wait); err != nil {
			return nil, err
		}
		grant := &protocol.Grant{Until: mutex.Until(), Enter: lock}
		grant.Release = func() error { return outcome(mutex.Unlock()) }
		grant.Extend = func(ttl time.Duration) error {
			redsync.WithExpiry(ttl).Apply(mutex)
			err := outcome(mutex.Extend())
			grant.Until = mutex.Until()
			return err
		}
		return grant, nil
	})
}
