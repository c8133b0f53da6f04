// Run by every instance before it starts to serve.
package main

import (
	"log"

	"github.com/golang-migrate/migrate/v4"
	_ "github.com/golang-migrate/migrate/v4/database/mysql"
	_ "github.com/golang-migrate/migrate/v4/source/file"
)

func main() {
	migrations, err := migrate.New("file://migrations", "mysql://shop:example@tcp(localhost:3306)/shop")
	if err != nil {
		log.Fatal(err)
	}
	if err := migrations.Up(); err != nil && err != migrate.ErrNoChange {
		log.Fatal(err)
	}
}
