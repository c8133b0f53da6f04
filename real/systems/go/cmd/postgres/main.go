// Advisory locks of PostgreSQL through pgx. The argument is the hosts, of which the first that takes writes is used.
//
// Each lock has a session of its own. The server ends a session that is idle for a lease, so the holder pings it.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"example.com/systems/protocol"
	"github.com/jackc/pgx/v5/pgconn"
)

const lockNotAvailable = "55P03"

// A session without a lock, and when it was last used.
var spare struct {
	session *pgconn.PgConn
	since   time.Time
}

func connect(ctx context.Context, ttl time.Duration) (*pgconn.PgConn, error) {
	if session := spare.session; session != nil {
		spare.session = nil
		if time.Since(spare.since) < ttl/2 {
			return session, nil
		}
		session.Close(ctx)
	}
	const options = "user=postgres sslmode=disable connect_timeout=1 target_session_attrs=read-write"
	return pgconn.Connect(ctx, fmt.Sprintf("host=%s idle_session_timeout=%d %s", os.Args[1], ttl.Milliseconds(), options))
}

func acquire(_ context.Context, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
	ctx, cancel := context.WithTimeout(context.Background(), wait+2*time.Second)
	defer cancel()
	until := time.Now().Add(wait)
	session, err := connect(ctx, ttl)
	if err != nil {
		return nil, err
	}
	limit := fmt.Append(nil, max(1, time.Until(until).Milliseconds()))
	var batch pgconn.Batch
	batch.ExecParams("SELECT set_config('lock_timeout', $1, false)", [][]byte{limit}, nil, nil, nil)
	batch.ExecParams("SELECT pg_advisory_lock(hashtextextended($1, 0))", [][]byte{[]byte(name)}, nil, nil, nil)
	err = session.ExecBatch(ctx, &batch).Close()
	// The lease counts from a request that was sent after the wait.
	asked := time.Now()
	if err == nil {
		err = session.Ping(ctx)
	}
	if err != nil {
		session.Close(ctx)
		if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == lockNotAvailable {
			return nil, protocol.ErrRefused
		}
		return nil, err
	}
	holding, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- renew(holding, session, name, ttl) }()
	return &protocol.Grant{Until: asked.Add(ttl), Release: func() error {
		stop()
		return errors.Join(<-ended, release(session, ttl))
	}}, nil
}

// renew pings the session until the release. In between, it listens for the end of the connection.
func renew(holding context.Context, session *pgconn.PgConn, name string, ttl time.Duration) error {
	for {
		ctx, cancel := context.WithTimeout(holding, ttl/3)
		_ = session.WaitForNotification(ctx)
		cancel()
		if holding.Err() != nil {
			return nil
		}
		until := time.Now().Add(ttl)
		ctx, cancel = context.WithDeadline(context.Background(), until)
		err := session.Ping(ctx)
		cancel()
		if err != nil {
			protocol.Say(protocol.Message{"lost": name})
			return err
		}
		protocol.Say(protocol.Message{"renewed": name, "valid_ms": time.Until(until).Milliseconds()})
	}
}

func release(session *pgconn.PgConn, ttl time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), ttl)
	defer cancel()
	if err := session.Exec(ctx, "SELECT pg_advisory_unlock_all()").Close(); err != nil || spare.session != nil {
		session.Close(ctx)
		return err
	}
	spare.session, spare.since = session, time.Now()
	return nil
}

func main() {
	protocol.Serve(acquire)
}
