package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"
)

var workerTasks = map[string]task{
	"send-payouts":    (*stores).sendPayouts,
	"restock-returns": (*stores).restockReturns,
}

const (
	returnsStream = "returns"
	returnsGroup  = "restockers"
)

// sendPayouts claims and sends each payout. It takes over claims that are older than five minutes.
func (s *stores) sendPayouts(ctx context.Context) error {
	worker := rand.Text()
	for {
		var id, cents int
		err := s.postgres.QueryRow(ctx, `
			update payouts set status = 'sending', claimed_by = $1, claimed_at = now(), attempts = attempts + 1
			where id = (
				select id from payouts
				where status = 'pending' or (status = 'sending' and claimed_at < now() - interval '5 minutes')
				order by id limit 1 for update skip locked)
			returning id, cents`, worker).Scan(&id, &cents)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil
		}
		if err != nil {
			return err
		}
		const mine = " where id = $1 and claimed_by = $2"
		if err := transfer(ctx, id, cents); err != nil {
			_, undo := s.postgres.Exec(ctx, "update payouts set status = 'pending', claimed_by = null"+mine, id, worker)
			return errors.Join(err, undo)
		}
		if _, err := s.postgres.Exec(ctx, "update payouts set status = 'paid', paid_at = now()"+mine, id, worker); err != nil {
			return err
		}
	}
}

func transfer(ctx context.Context, id, cents int) error {
	url := cmp.Or(os.Getenv("PAYMENTS_URL"), "https://payments.example.com") + "/transfers"
	body := strings.NewReader(fmt.Sprintf(`{"payout":%d,"cents":%d}`, id, cents))
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, body)
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Idempotency-Key", fmt.Sprintf("payout-%d", id))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		return fmt.Errorf("payout %d: %s", id, response.Status)
	}
	return nil
}

// restockReturns empties a stream. An event may be delivered twice, but it is applied once.
func (s *stores) restockReturns(ctx context.Context) error {
	consumer := fmt.Sprintf("worker-%d", os.Getpid())
	events, _, err := s.redis.XAutoClaim(ctx, &redis.XAutoClaimArgs{
		Stream: returnsStream, Group: returnsGroup, Consumer: consumer, MinIdle: time.Minute, Start: "0",
	}).Result()
	if err != nil {
		return err
	}
	for {
		for _, event := range events {
			if err := s.applyReturn(ctx, event); err != nil {
				return err
			}
		}
		streams, err := s.redis.XReadGroup(ctx, &redis.XReadGroupArgs{
			Streams: []string{returnsStream, ">"}, Group: returnsGroup, Consumer: consumer, Count: 1, Block: -1,
		}).Result()
		if errors.Is(err, redis.Nil) {
			return nil
		}
		if err != nil {
			return err
		}
		events = streams[0].Messages
	}
}

func (s *stores) applyReturn(ctx context.Context, event redis.XMessage) error {
	err := pgx.BeginFunc(ctx, s.postgres, func(tx pgx.Tx) error {
		added, err := tx.Exec(ctx, "insert into handled_events (id) values ($1) on conflict do nothing", event.ID)
		if err != nil || added.RowsAffected() == 0 {
			return err
		}
		_, err = tx.Exec(ctx, "update products set units = units + $1 where sku = $2",
			event.Values["units"], event.Values["sku"])
		return err
	})
	if err != nil {
		return err
	}
	return s.redis.XAck(ctx, returnsStream, returnsGroup, event.ID).Err()
}
