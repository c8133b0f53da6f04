// An asynq worker. With an argument, the program adds one task instead.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/hibiken/asynq"
)

func main() {
	redis := asynq.RedisClientOpt{Addr: "localhost:6379"}
	if len(os.Args) > 1 {
		if _, err := asynq.NewClient(redis).Enqueue(asynq.NewTask("charge", []byte("1"))); err != nil {
			log.Fatal(err)
		}
		return
	}
	mux := asynq.NewServeMux()
	mux.HandleFunc("charge", func(_ context.Context, task *asynq.Task) error {
		fmt.Printf("start order %s\n", task.Payload())
		time.Sleep(2 * time.Second)
		fmt.Printf("charged order %s\n", task.Payload())
		return nil
	})
	if err := asynq.NewServer(redis, asynq.Config{}).Run(mux); err != nil {
		log.Fatal(err)
	}
}
