// A gocron scheduler with a job in every minute, and a redsync mutex as its distributed locker.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/go-co-op/gocron/v2"
	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

type locker struct{ *redsync.Redsync }
type lock struct{ *redsync.Mutex }

func (l locker) Lock(ctx context.Context, key string) (gocron.Lock, error) {
	mutex := l.NewMutex(key, redsync.WithTries(1))
	return lock{mutex}, mutex.LockContext(ctx)
}

func (l lock) Unlock(ctx context.Context) error {
	_, err := l.UnlockContext(ctx)
	return err
}

func report() {
	fmt.Printf("fired minute %d\n", time.Now().Unix()/60)
	time.Sleep(2 * time.Second)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	pool := goredis.NewPool(redis.NewClient(&redis.Options{Addr: "localhost:6379"}))
	scheduler, err := gocron.NewScheduler(gocron.WithDistributedLocker(locker{redsync.New(pool)}))
	check(err)
	_, err = scheduler.NewJob(gocron.CronJob("5 * * * * *", true), gocron.NewTask(report), gocron.WithName("report"))
	check(err)
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	scheduler.Start()
	<-term
	check(scheduler.Shutdown())
}
