// Adds two messages to an outbox. All instances together may add one message in ten seconds.
package main

import (
	"context"
	"log"
	"time"

	"github.com/go-redis/redis/v7"
	"github.com/ulule/limiter/v3"
	store "github.com/ulule/limiter/v3/drivers/store/redis"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	client := redis.NewClient(&redis.Options{Addr: "localhost:6379"})
	limit := limiter.New(must(store.NewStore(client)), limiter.Rate{Limit: 1, Period: 10 * time.Second})
	for range 2 {
		for must(limit.Get(context.Background(), "outbox")).Reached {
			time.Sleep(3 * time.Second)
		}
		must(client.RPush("outbox", "reminder").Result())
	}
}
