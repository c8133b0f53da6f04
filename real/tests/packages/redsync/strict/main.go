// A job in three steps, which extends its lock after each and gives up if that fails.
package main

import (
	"context"
	"log"
	"time"

	"github.com/go-redis/redis/v8"
	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v8"
)

func main() {
	ctx := context.Background()
	client := redis.NewClient(&redis.Options{})
	mutex := redsync.New(goredis.NewPool(client)).NewMutex("lock:stock", redsync.WithTries(1000))
	if err := mutex.Lock(); err != nil {
		log.Fatal(err)
	}
	stock, err := client.Get(ctx, "stock").Int()
	if err != nil && err != redis.Nil {
		log.Fatal(err)
	}
	for step := 0; step < 3; step++ {
		time.Sleep(3 * time.Second)
		if extended, err := mutex.Extend(); !extended {
			log.Fatal("lock lost: ", err)
		}
	}
	if err := client.Set(ctx, "stock", stock+1, 0).Err(); err != nil {
		log.Fatal(err)
	}
	mutex.Unlock()
}
