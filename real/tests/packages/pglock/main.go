// A job of one minute, which gives up if it has lost its lock. With an argument, the program creates the tables instead.
package main

import (
	"database/sql"
	"log"
	"os"
	"time"

	"cirello.io/pglock"
	_ "github.com/lib/pq"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	db := must(sql.Open("postgres", "postgres://shop:example@localhost:5432/shop?sslmode=disable"))
	client := must(pglock.New(db))
	if len(os.Args) > 1 {
		if err := client.CreateTable(); err != nil {
			log.Fatal(err)
		}
		must(db.Exec("CREATE TABLE stock (item integer PRIMARY KEY, amount integer NOT NULL)"))
		must(db.Exec("INSERT INTO stock VALUES (1, 0)"))
		return
	}
	lock := must(client.Acquire("stock"))
	defer lock.Close()
	var amount int
	if err := db.QueryRow("SELECT amount FROM stock WHERE item = 1").Scan(&amount); err != nil {
		log.Fatal(err)
	}
	time.Sleep(time.Minute)
	if lock.IsReleased() {
		log.Fatal("lock lost")
	}
	must(db.Exec("UPDATE stock SET amount = $1 WHERE item = 1", amount+1))
}
