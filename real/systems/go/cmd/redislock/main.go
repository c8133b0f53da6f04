// The Lock of bsm/redislock, with an attempt every 100 ms. The argument is the host of Redis.
package main

import (
	"context"
	"time"

	"example.com/systems/protocol"
	"github.com/bsm/redislock"
	"github.com/redis/go-redis/v9"
)

func main() {
	locks := redislock.New(redis.NewClient(&redis.Options{Addr: protocol.Addresses("6379")[0]}))
	protocol.Serve(func(ctx context.Context, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		options := redislock.Options{RetryStrategy: redislock.LinearBackoff(100 * time.Millisecond)}
		lock, err := locks.Obtain(ctx, name, ttl, &options)
		if err != nil {
			return nil, protocol.RefusedIf(err, redislock.ErrNotObtained, context.DeadlineExceeded)
		}
		return &protocol.Grant{
			Extend: func(ttl time.Duration) error {
				return protocol.RefusedIf(lock.Refresh(context.Background(), ttl, nil), redislock.ErrNotObtained)
			},
			Release: func() error {
				return protocol.RefusedIf(lock.Release(context.Background()), redislock.ErrLockNotHeld)
			},
		}, nil
	})
}
