package main

import (
	"context"
	"net/http"
)

func (s *stores) preparePallets(ctx context.Context) error {
	for _, statement := range []string{
		"create table bays (name varchar(8) primary key, capacity int not null, pallets int not null)",
		"insert into bays values ('A', 4, 2), ('B', 1, 0)",
		"create table pallets (id int primary key, bay varchar(8) not null, moved_at datetime(6))",
		"insert into pallets (id, bay) values (1, 'A'), (2, 'A')",
		`create table pallet_log (
			id int auto_increment primary key, pallet int, note json, at timestamp(6) default current_timestamp(6))`,
		`create trigger pallet_moved after update on pallets for each row
			insert into pallet_log (pallet, note) values (new.id, json_object('from', old.bay, 'to', new.bay))`,
	} {
		if _, err := s.mariadb.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// movePallet moves a pallet to a bay that has room. It logs refused moves too.
func (s *stores) movePallet(r *http.Request) (int, string, error) {
	ctx, pallet, to := r.Context(), r.PathValue("pallet"), r.PathValue("bay")
	tx, err := s.mariadb.BeginTx(ctx, nil)
	if err != nil {
		return 0, "", err
	}
	defer tx.Rollback()
	var from string
	if err := tx.QueryRowContext(ctx, "select bay from pallets where id = ? for update", pallet).Scan(&from); err != nil {
		return 0, "", err
	}
	if from == to {
		return http.StatusOK, "already there", nil
	}
	room := map[string]int{}
	for _, bay := range []string{min(from, to), max(from, to)} {
		var free int
		err := tx.QueryRowContext(ctx, "select capacity - pallets from bays where name = ? for update", bay).Scan(&free)
		if err != nil {
			return 0, "", err
		}
		room[bay] = free
	}
	if room[to] < 1 {
		const refusal = "insert into pallet_log (pallet, note) values (?, json_object('full', ?))"
		if _, err := tx.ExecContext(ctx, refusal, pallet, to); err != nil {
			return 0, "", err
		}
		return http.StatusConflict, "the bay is full", tx.Commit()
	}
	const recount = "update bays set pallets = pallets + if(name = ?, 1, -1) where name in (?, ?)"
	if _, err := tx.ExecContext(ctx, recount, to, from, to); err != nil {
		return 0, "", err
	}
	if _, err := tx.ExecContext(ctx, "update pallets set bay = ?, moved_at = now(6) where id = ?", to, pallet); err != nil {
		return 0, "", err
	}
	return http.StatusOK, "moved", tx.Commit()
}
