// A River worker. With an argument, the program creates the tables and adds one job instead.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type Charge struct{ Order int }

func (Charge) Kind() string { return "charge" }

func charge(_ context.Context, job *river.Job[Charge]) error {
	fmt.Printf("start order %d\n", job.Args.Order)
	time.Sleep(2 * time.Second)
	fmt.Printf("charged order %d\n", job.Args.Order)
	return nil
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	driver := riverpgxv5.New(must(pgxpool.New(ctx, "postgres://postgres@localhost/postgres")))
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(charge))
	client := must(river.NewClient(driver, &river.Config{
		Queues:  map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 100}},
		Workers: workers,
	}))
	if len(os.Args) > 1 {
		must(must(rivermigrate.New(driver, nil)).Migrate(ctx, rivermigrate.DirectionUp, nil))
		must(client.Insert(ctx, Charge{Order: 1}, nil))
		return
	}
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	if err := client.Start(ctx); err != nil {
		log.Fatal(err)
	}
	<-term
	if err := client.Stop(ctx); err != nil {
		log.Fatal(err)
	}
}
