// A shop with an outbox. "order N" stores an order with its message, and "subscribe" charges the orders.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"

	"github.com/ThreeDotsLabs/watermill"
	pubsub "github.com/ThreeDotsLabs/watermill-sql/pkg/sql"
	"github.com/ThreeDotsLabs/watermill/message"
	_ "github.com/lib/pq"
)

const topic = "orders"

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	db := must(sql.Open("postgres", "postgres://postgres@127.0.0.1:5432/shop?sslmode=disable"))
	logger := watermill.NewStdLogger(false, false)
	schema := pubsub.DefaultPostgreSQLSchema{}
	config := pubsub.SubscriberConfig{
		ConsumerGroup:  "billing",
		SchemaAdapter:  schema,
		OffsetsAdapter: pubsub.DefaultPostgreSQLOffsetsAdapter{},
	}

	switch os.Args[1] {
	case "prepare":
		must(db.Exec("CREATE TABLE orders (number integer PRIMARY KEY)"))
		check(must(pubsub.NewSubscriber(db, config, logger)).SubscribeInitialize(topic))
	case "order":
		number := os.Args[2]
		tx := must(db.Begin())
		must(tx.Exec("INSERT INTO orders VALUES ($1)", number))
		publisher := must(pubsub.NewPublisher(tx, pubsub.PublisherConfig{SchemaAdapter: schema}, logger))
		check(publisher.Publish(topic, message.NewMessage(watermill.NewUUID(), []byte(number))))
		check(tx.Commit())
	case "subscribe":
		subscriber := must(pubsub.NewSubscriber(db, config, logger))
		for order := range must(subscriber.Subscribe(context.Background(), topic)) {
			fmt.Printf("charged order %s\n", order.Payload)
			order.Ack()
		}
	}
}
