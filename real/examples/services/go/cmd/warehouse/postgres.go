package main

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
)

var postgresTasks = map[string]task{
	"for-update":            (*stores).forUpdate,
	"one-statement":         (*stores).oneStatement,
	"try-advisory-lock":     (*stores).tryAdvisoryLock,
	"skip-locked":           (*stores).skipLocked,
	"migrate-under-lock":    (*stores).migrateUnderLock,
	"for-update-autocommit": (*stores).forUpdateAutocommit,
	"unlock-before-commit":  (*stores).unlockBeforeCommit,
}

func (s *stores) preparePostgres(ctx context.Context) error {
	_, err := s.postgres.Exec(ctx, `
		create table stock (id int primary key, units int not null);
		insert into stock values (1, 100);
		create table shipments (id uuid primary key default gen_random_uuid(), at timestamptz default now());
		create table deliveries (id serial primary key, units int not null);
		insert into deliveries (units) values (5), (7);
		create table migrations (version int not null)`)
	return err
}

// ship reads the stock with a query, writes it back with one unit less, and records the shipment.
func ship(ctx context.Context, tx pgx.Tx, query string) error {
	var units int
	if err := tx.QueryRow(ctx, query).Scan(&units); err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, "update stock set units = $1 where id = 1", units-1); err != nil {
		return err
	}
	_, err := tx.Exec(ctx, "insert into shipments default values")
	return err
}

const selectStock = "select units from stock where id = 1"

// Correct tasks

func (s *stores) forUpdate(ctx context.Context) error {
	return pgx.BeginFunc(ctx, s.postgres, func(tx pgx.Tx) error {
		return ship(ctx, tx, selectStock+" for update")
	})
}

func (s *stores) oneStatement(ctx context.Context) error {
	_, err := s.postgres.Exec(ctx, `
		with taken as (update stock set units = units - 1 where id = 1 and units > 0 returning id)
		insert into shipments (at) select now() from taken`)
	return err
}

func (s *stores) tryAdvisoryLock(ctx context.Context) error {
	return pgx.BeginFunc(ctx, s.postgres, func(tx pgx.Tx) error {
		var locked bool
		if err := tx.QueryRow(ctx, "select pg_try_advisory_xact_lock(1)").Scan(&locked); err != nil {
			return err
		}
		if !locked {
			return errBusy
		}
		return ship(ctx, tx, selectStock)
	})
}

// skipLocked adds each waiting delivery to the stock. The copies share the deliveries between them.
func (s *stores) skipLocked(ctx context.Context) error {
	for {
		err := pgx.BeginFunc(ctx, s.postgres, func(tx pgx.Tx) error {
			const next = "select id, units from deliveries order by id limit 1 for update skip locked"
			var id, units int
			if err := tx.QueryRow(ctx, next).Scan(&id, &units); err != nil {
				return err
			}
			batch := &pgx.Batch{}
			batch.Queue("update stock set units = units + $1 where id = 1", units)
			batch.Queue("delete from deliveries where id = $1", id)
			return tx.SendBatch(ctx, batch).Close()
		})
		if errors.Is(err, pgx.ErrNoRows) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// migrateUnderLock converts the stock from boxes of twelve to single units, once.
func (s *stores) migrateUnderLock(ctx context.Context) error {
	return pgx.BeginFunc(ctx, s.postgres, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "lock table migrations in exclusive mode"); err != nil {
			return err
		}
		var done bool
		err := tx.QueryRow(ctx, "select exists (select from migrations where version = 1)").Scan(&done)
		if err != nil || done {
			return err
		}
		_, err = tx.Exec(ctx, `
			alter table stock add column box_size int not null default 12;
			update stock set units = units * box_size;
			insert into migrations values (1)`)
		return err
	})
}

// Broken tasks

// forUpdateAutocommit has no transaction, so its row lock ends with the statement.
func (s *stores) forUpdateAutocommit(ctx context.Context) error {
	var units int
	if err := s.postgres.QueryRow(ctx, selectStock+" for update").Scan(&units); err != nil {
		return err
	}
	_, err := s.postgres.Exec(ctx, "update stock set units = $1 where id = 1", units-1)
	return err
}

// unlockBeforeCommit lets the next holder read the old stock before this transaction commits.
func (s *stores) unlockBeforeCommit(ctx context.Context) error {
	return pgx.BeginFunc(ctx, s.postgres, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "select pg_advisory_lock(1)"); err != nil {
			return err
		}
		defer tx.Exec(ctx, "select pg_advisory_unlock(1)")
		return ship(ctx, tx, selectStock)
	})
}
