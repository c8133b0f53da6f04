// Charges the orders of a topic. With the argument "add", it creates the tables and publishes one order.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"time"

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
	subscriber := must(pubsub.NewSubscriber(db, pubsub.SubscriberConfig{
		ConsumerGroup:  "billing",
		SchemaAdapter:  schema,
		OffsetsAdapter: pubsub.DefaultPostgreSQLOffsetsAdapter{},
	}, logger))

	if len(os.Args) > 1 && os.Args[1] == "add" {
		check(subscriber.SubscribeInitialize(topic))
		publisher := must(pubsub.NewPublisher(db, pubsub.PublisherConfig{SchemaAdapter: schema}, logger))
		check(publisher.Publish(topic, message.NewMessage(watermill.NewUUID(), []byte("1"))))
		return
	}

	for order := range must(subscriber.Subscribe(context.Background(), topic)) {
		time.Sleep(200 * time.Millisecond)
		fmt.Printf("charged order %s\n", order.Payload)
		order.Ack()
	}
}
