// Warehouse keeps stock in PostgreSQL, MariaDB and Redis. cases.toml says which of its tasks are correct.
//
//	warehouse prepare STORE   creates the example data: postgres, mariadb, orders or pallets
//	warehouse serve           runs a task for each POST /TASK
//	warehouse run TASK        runs one task and exits
package main

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"maps"
	"net/http"
	"os"

	_ "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
)

// stores holds the connection pools. Each connects when it is first used.
type stores struct {
	postgres *pgxpool.Pool
	mariadb  *sql.DB
	redis    *redis.Client
}

type task func(*stores, context.Context) error

// errBusy means that a task did nothing, because another copy was in its way.
var errBusy = errors.New("busy")

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, args []string) error {
	s, err := open(ctx)
	if err != nil {
		return err
	}
	tasks := maps.Clone(postgresTasks)
	maps.Copy(tasks, mariadbTasks)
	maps.Copy(tasks, redisTasks)
	maps.Copy(tasks, workerTasks)

	switch {
	case len(args) == 1 && args[0] == "serve":
		s.routeOrders()
		return s.serve(tasks)
	case len(args) == 2 && args[0] == "prepare" && args[1] == "postgres":
		return s.preparePostgres(ctx)
	case len(args) == 2 && args[0] == "prepare" && args[1] == "mariadb":
		return s.prepareMariadb(ctx)
	case len(args) == 2 && args[0] == "prepare" && args[1] == "orders":
		return s.prepareOrders(ctx)
	case len(args) == 2 && args[0] == "prepare" && args[1] == "pallets":
		return s.preparePallets(ctx)
	case len(args) == 2 && args[0] == "run" && tasks[args[1]] != nil:
		err := tasks[args[1]](s, ctx)
		if errors.Is(err, errBusy) {
			fmt.Println("skipped: another copy is running")
			return nil
		}
		return err
	}
	return errors.New("usage: warehouse prepare postgres|mariadb|orders|pallets, warehouse serve, or warehouse run TASK")
}

func open(ctx context.Context) (*stores, error) {
	postgres, err := pgxpool.New(ctx, cmp.Or(os.Getenv("DATABASE_URL"), "postgres://postgres@127.0.0.1:5432/postgres"))
	if err != nil {
		return nil, err
	}
	mariadb, err := sql.Open("mysql", cmp.Or(os.Getenv("MYSQL_DSN"), "warehouse:example@tcp(127.0.0.1:3306)/warehouse"))
	if err != nil {
		return nil, err
	}
	options, err := redis.ParseURL(cmp.Or(os.Getenv("REDIS_URL"), "redis://127.0.0.1:6379"))
	if err != nil {
		return nil, err
	}
	// By default go-redis sends a command again if its reply was lost, which would count twice.
	options.MaxRetries = -1
	return &stores{postgres, mariadb, redis.NewClient(options)}, nil
}

func (s *stores) serve(tasks map[string]task) error {
	for name, task := range tasks {
		http.HandleFunc("POST /"+name, func(w http.ResponseWriter, r *http.Request) {
			switch err := task(s, r.Context()); {
			case errors.Is(err, errBusy):
				http.Error(w, err.Error(), http.StatusConflict)
			case err != nil:
				http.Error(w, err.Error(), http.StatusInternalServerError)
			default:
				fmt.Fprintln(w, "done")
			}
		})
	}
	return http.ListenAndServe("127.0.0.1:"+cmp.Or(os.Getenv("PORT"), "8080"), nil)
}
