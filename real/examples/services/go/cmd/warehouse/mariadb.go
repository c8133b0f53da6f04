package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
)

var mariadbTasks = map[string]task{
	"version-with-retry":    (*stores).versionWithRetry,
	"on-duplicate-key":      (*stores).onDuplicateKey,
	"fenced-lock-table":     (*stores).fencedLockTable,
	"unfenced-lock-table":   (*stores).unfencedLockTable,
	"check-then-take-lease": (*stores).checkThenTakeLease,
}

func (s *stores) prepareMariadb(ctx context.Context) error {
	for _, statement := range []string{
		"create table shelves (id int primary key, units int not null, version int not null)",
		"insert into shelves values (1, 100, 0)",
		"create table scans (barcode varchar(13) primary key, times int not null, last_at datetime(3) not null)",
		"create table locks (name varchar(40) primary key, owner varchar(40), expires_at datetime(3))",
		"insert into locks (name) values ('restock')",
	} {
		if _, err := s.mariadb.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

const (
	selectShelf = "select units from shelves where id = 1"
	updateShelf = "update shelves set units = ? where id = 1"
	takeLease   = "update locks set owner = ?, expires_at = now(3) + interval 10 second where name = 'restock'"
	leaseIsFree = "(owner is null or expires_at < now(3))"
)

// changedRow returns errBusy if a statement succeeded without changing a row.
func changedRow(result sql.Result, err error) error {
	if err != nil {
		return err
	}
	rows, err := result.RowsAffected()
	if err == nil && rows == 0 {
		return errBusy
	}
	return err
}

// releaseLease ignores errors, because the lease expires anyway.
func (s *stores) releaseLease(ctx context.Context, owner string) {
	const release = "update locks set owner = null, expires_at = null where name = 'restock' and owner = ?"
	_, _ = s.mariadb.ExecContext(ctx, release, owner)
}

func (s *stores) restock(ctx context.Context) error {
	var units int
	if err := s.mariadb.QueryRowContext(ctx, selectShelf).Scan(&units); err != nil {
		return err
	}
	_, err := s.mariadb.ExecContext(ctx, updateShelf, units+10)
	return err
}

// Correct tasks

func (s *stores) versionWithRetry(ctx context.Context) error {
	for range 5 {
		var units, version int
		row := s.mariadb.QueryRowContext(ctx, "select units, version from shelves where id = 1")
		if err := row.Scan(&units, &version); err != nil {
			return err
		}
		const update = "update shelves set units = ?, version = version + 1 where id = 1 and version = ?"
		if err := changedRow(s.mariadb.ExecContext(ctx, update, units+10, version)); !errors.Is(err, errBusy) {
			return err
		}
	}
	return errBusy
}

func (s *stores) onDuplicateKey(ctx context.Context) error {
	_, err := s.mariadb.ExecContext(ctx, `
		insert into scans values (?, 1, now(3))
		on duplicate key update times = times + 1, last_at = now(3)`, "4000000000006")
	return err
}

// fencedLockTable locks the row of its lease before it writes, and stops if the lease has another owner.
func (s *stores) fencedLockTable(ctx context.Context) error {
	owner := rand.Text()
	if err := changedRow(s.mariadb.ExecContext(ctx, takeLease+" and "+leaseIsFree, owner)); err != nil {
		return err
	}
	defer s.releaseLease(ctx, owner)
	var units int
	if err := s.mariadb.QueryRowContext(ctx, selectShelf).Scan(&units); err != nil {
		return err
	}

	tx, err := s.mariadb.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	var current sql.NullString
	row := tx.QueryRowContext(ctx, "select owner from locks where name = 'restock' for update")
	if err := row.Scan(&current); err != nil {
		return err
	}
	if current.String != owner {
		return errBusy
	}
	if _, err := tx.ExecContext(ctx, updateShelf, units+10); err != nil {
		return err
	}
	return tx.Commit()
}

// Broken tasks

// unfencedLockTable overwrites the next holder's work if it pauses for longer than the lease.
func (s *stores) unfencedLockTable(ctx context.Context) error {
	owner := rand.Text()
	if err := changedRow(s.mariadb.ExecContext(ctx, takeLease+" and "+leaseIsFree, owner)); err != nil {
		return err
	}
	defer s.releaseLease(ctx, owner)
	return s.restock(ctx)
}

// checkThenTakeLease lets both copies see a free lease before either takes it.
func (s *stores) checkThenTakeLease(ctx context.Context) error {
	var free bool
	row := s.mariadb.QueryRowContext(ctx, "select "+leaseIsFree+" from locks where name = 'restock'")
	if err := row.Scan(&free); err != nil {
		return err
	}
	if !free {
		return errBusy
	}
	owner := rand.Text()
	if _, err := s.mariadb.ExecContext(ctx, takeLease, owner); err != nil {
		return err
	}
	defer s.releaseLease(ctx, owner)
	return s.restock(ctx)
}
