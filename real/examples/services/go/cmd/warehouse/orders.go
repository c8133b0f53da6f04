package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"net/http"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"
)

func (s *stores) prepareOrders(ctx context.Context) error {
	_, err := s.postgres.Exec(ctx, `
		create table products (sku text primary key, units int not null, cents int not null);
		insert into products values ('bolt', 50, 20), ('drill', 1, 9900), ('nut', 50, 10);
		create table movements (id bigserial primary key, sku text, delta int, at timestamptz default now());
		create function record_movement() returns trigger language plpgsql as $$
		begin
			insert into movements (sku, delta) values (new.sku, new.units - old.units);
			return new;
		end $$;
		create trigger moved after update of units on products for each row execute function record_movement();
		create table counters (name text primary key, last int not null);
		insert into counters values ('invoice', 1041);
		create table invoices (id bigserial primary key, number text, customer text, cents int, details jsonb);
		create table refusals (id bigserial primary key, customer text, reason text, at timestamptz default now());
		create table payouts (
			id int primary key, cents int not null, status text not null default 'pending',
			attempts int not null default 0, claimed_by text, claimed_at timestamptz, paid_at timestamptz);
		insert into payouts (id, cents) values (1, 12000), (2, 4550);
		create table handled_events (id text primary key, at timestamptz default now())`)
	if err != nil {
		return err
	}
	for _, sku := range []string{"bolt", "nut"} {
		event := &redis.XAddArgs{Stream: returnsStream, Values: []string{"sku", sku, "units", "3"}}
		if err := s.redis.XAdd(ctx, event).Err(); err != nil {
			return err
		}
	}
	return s.redis.XGroupCreate(ctx, returnsStream, returnsGroup, "0").Err()
}

// handle registers a handler that returns its status and its body.
func handle(pattern string, handler func(*http.Request) (int, string, error)) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		status, body, err := handler(r)
		if err != nil {
			log.Printf("%s: %v", r.URL.Path, err)
			status, body = http.StatusInternalServerError, "internal error"
		}
		w.WriteHeader(status)
		fmt.Fprintln(w, body)
	})
}

func (s *stores) routeOrders() {
	const lastInvoice = "select last from counters where name = 'invoice'"
	handle("POST /customers/{customer}/checkout", func(r *http.Request) (int, string, error) {
		return s.checkout(r, lastInvoice+" for update")
	})
	// Broken: orders without a common product share no lock, so both get the same invoice number.
	handle("POST /customers/{customer}/quick-checkout", func(r *http.Request) (int, string, error) {
		return s.checkout(r, lastInvoice)
	})
	handle("POST /customers/{customer}/exports", s.requestExport)
	handle("POST /pallets/{pallet}/move/{bay}", s.movePallet)
}

var errSoldOut = errors.New("sold out")

// checkout sells one unit of each product, in the order of their names, and issues the next invoice.
func (s *stores) checkout(r *http.Request, selectCounter string) (int, string, error) {
	ctx, customer := r.Context(), r.PathValue("customer")
	skus := slices.Sorted(slices.Values(r.URL.Query()["sku"]))
	var number string
	err := pgx.BeginFunc(ctx, s.postgres, func(tx pgx.Tx) error {
		var total, last int
		for _, sku := range skus {
			const take = "update products set units = units - 1 where sku = $1 and units > 0 returning cents"
			var cents int
			if err := tx.QueryRow(ctx, take, sku).Scan(&cents); errors.Is(err, pgx.ErrNoRows) {
				return fmt.Errorf("%s is %w", sku, errSoldOut)
			} else if err != nil {
				return err
			}
			total += cents
		}
		if err := tx.QueryRow(ctx, selectCounter).Scan(&last); err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, "update counters set last = $1 where name = 'invoice'", last+1); err != nil {
			return err
		}
		number = fmt.Sprintf("INV-%06d", last+1)
		_, err := tx.Exec(ctx, "insert into invoices (number, customer, cents, details) values ($1, $2, $3, $4)",
			number, customer, total, map[string]any{"skus": skus, "issued_at": time.Now().UTC()})
		return err
	})
	if errors.Is(err, errSoldOut) {
		reason := err.Error()
		_, err = s.postgres.Exec(ctx, "insert into refusals (customer, reason) values ($1, $2)", customer, reason)
		return http.StatusConflict, reason, err
	}
	return http.StatusCreated, number, err
}

// requestExport queues at most one export an hour for each customer. A refused attempt does not count.
func (s *stores) requestExport(r *http.Request) (int, string, error) {
	ctx, customer := r.Context(), r.PathValue("customer")
	key, id, now := "rate:exports:"+customer, rand.Text(), time.Now()
	var attempts *redis.IntCmd
	_, err := s.redis.TxPipelined(ctx, func(pipe redis.Pipeliner) error {
		pipe.ZRemRangeByScore(ctx, key, "0", fmt.Sprint(now.Add(-time.Hour).UnixMilli()))
		pipe.ZAdd(ctx, key, redis.Z{Score: float64(now.UnixMilli()), Member: id})
		attempts = pipe.ZCard(ctx, key)
		pipe.Expire(ctx, key, time.Hour)
		return nil
	})
	if err != nil {
		return 0, "", err
	}
	if attempts.Val() > 1 {
		_, err := s.redis.Pipelined(ctx, func(pipe redis.Pipeliner) error {
			pipe.ZRem(ctx, key, id)
			pipe.HIncrBy(ctx, "stats:throttled", customer, 1)
			return nil
		})
		return http.StatusTooManyRequests, "try again later", err
	}
	job := fmt.Sprintf(`{"id":%q,"customer":%q,"queued_at":%d}`, id, customer, now.Unix())
	return http.StatusAccepted, id, s.redis.LPush(ctx, "queue:exports", job).Err()
}
