package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

var redisTasks = map[string]task{
	"watch":             (*stores).watch,
	"redsync-incr":      (*stores).redsyncIncr,
	"redsync-get-set":   (*stores).redsyncGetSet,
	"lock-per-process":  (*stores).lockPerProcess,
	"exists-then-set":   (*stores).existsThenSet,
	"setnx-unchecked":   (*stores).setnxUnchecked,
	"get-then-delete":   (*stores).getThenDelete,
	"setnx-then-expire": (*stores).setnxThenExpire,
}

const (
	counter = "parcels"
	lock    = "lock:parcels"
	lease   = 10 * time.Second
)

// release deletes the lock if it still holds the token.
var release = redis.NewScript(`
	if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
	return 0`)

func parcels(ctx context.Context, client redis.Cmdable) (int, error) {
	count, err := client.Get(ctx, counter).Int()
	if errors.Is(err, redis.Nil) {
		return 0, nil
	}
	return count, err
}

// getAndSet counts a parcel in two commands, so it needs a lock.
func (s *stores) getAndSet(ctx context.Context) error {
	count, err := parcels(ctx, s.redis)
	if err != nil {
		return err
	}
	return s.redis.Set(ctx, counter, count+1, 0).Err()
}

func (s *stores) incr(ctx context.Context) error {
	return s.redis.Incr(ctx, counter).Err()
}

func (s *stores) withMutex(ctx context.Context, name string, work func(context.Context) error) error {
	mutex := redsync.New(goredis.NewPool(s.redis)).NewMutex(name)
	if err := mutex.LockContext(ctx); err != nil {
		return errors.Join(errBusy, err)
	}
	defer mutex.UnlockContext(ctx)
	return work(ctx)
}

// acquired returns errBusy if a SET NX succeeded without setting its key.
func acquired(command *redis.BoolCmd) error {
	if command.Err() == nil && !command.Val() {
		return errBusy
	}
	return command.Err()
}

// Correct tasks

func (s *stores) watch(ctx context.Context) error {
	for range 5 {
		err := s.redis.Watch(ctx, func(tx *redis.Tx) error {
			count, err := parcels(ctx, tx)
			if err != nil {
				return err
			}
			_, err = tx.TxPipelined(ctx, func(pipe redis.Pipeliner) error {
				return pipe.Set(ctx, counter, count+1, 0).Err()
			})
			return err
		}, counter)
		if !errors.Is(err, redis.TxFailedErr) {
			return err
		}
	}
	return errBusy
}

func (s *stores) redsyncIncr(ctx context.Context) error {
	return s.withMutex(ctx, lock, s.incr)
}

// Broken tasks

// redsyncGetSet overwrites the next holder's count if it pauses for longer than the lease of 8 s.
func (s *stores) redsyncGetSet(ctx context.Context) error {
	return s.withMutex(ctx, lock, s.getAndSet)
}

// lockPerProcess gives each copy a lock of its own.
func (s *stores) lockPerProcess(ctx context.Context) error {
	return s.withMutex(ctx, fmt.Sprintf("%s:%d", lock, os.Getpid()), s.getAndSet)
}

// existsThenSet lets both copies see that the key is missing before either sets it.
func (s *stores) existsThenSet(ctx context.Context) error {
	taken, err := s.redis.Exists(ctx, lock).Result()
	if err != nil {
		return err
	}
	if taken > 0 {
		return errBusy
	}
	token := rand.Text()
	if err := s.redis.Set(ctx, lock, token, lease).Err(); err != nil {
		return err
	}
	defer release.Run(ctx, s.redis, []string{lock}, token)
	return s.getAndSet(ctx)
}

// setnxUnchecked checks only for an error, but a lock that is taken is no error.
func (s *stores) setnxUnchecked(ctx context.Context) error {
	token := rand.Text()
	if err := s.redis.SetNX(ctx, lock, token, lease).Err(); err != nil {
		return err
	}
	defer release.Run(ctx, s.redis, []string{lock}, token)
	return s.getAndSet(ctx)
}

// getThenDelete deletes the next holder's lock if its lease runs out between the two commands.
func (s *stores) getThenDelete(ctx context.Context) error {
	token := rand.Text()
	if err := acquired(s.redis.SetNX(ctx, lock, token, lease)); err != nil {
		return err
	}
	defer func() {
		if s.redis.Get(ctx, lock).Val() == token {
			s.redis.Del(ctx, lock)
		}
	}()
	return s.incr(ctx)
}

// setnxThenExpire leaves a lock that never expires if it dies between the two commands.
func (s *stores) setnxThenExpire(ctx context.Context) error {
	token := rand.Text()
	if err := acquired(s.redis.SetNX(ctx, lock, token, 0)); err != nil {
		return err
	}
	defer release.Run(ctx, s.redis, []string{lock}, token)
	if err := s.redis.Expire(ctx, lock, lease).Err(); err != nil {
		return err
	}
	return s.incr(ctx)
}
