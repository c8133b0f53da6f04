// Run by every instance before it starts to serve.
package main

import (
	"database/sql"
	"log"

	"github.com/golang-migrate/migrate/v4"
	"github.com/golang-migrate/migrate/v4/database/mysql"
	_ "github.com/golang-migrate/migrate/v4/source/file"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	db := must(sql.Open("mysql", "shop:example@tcp(localhost:3306)/shop"))
	driver := must(mysql.WithInstance(db, &mysql.Config{MigrationsTable: "schema_migrations"}))
	migrations := must(migrate.NewWithDatabaseInstance("file://migrations", "mysql", driver))
	if err := migrations.Up(); err != nil && err != migrate.ErrNoChange {
		log.Fatal(err)
	}
}
