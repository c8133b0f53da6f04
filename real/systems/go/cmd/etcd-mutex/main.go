// The Mutex of etcd's own client with its defaults, and a session for each acquire. The argument lists the members.
package main

import (
	"context"
	"math"
	"time"

	"example.com/systems/protocol"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func main() {
	client, err := etcd.NewFromURLs(protocol.Addresses("2379"))
	if err != nil {
		panic(err)
	}
	protocol.Serve(func(ctx context.Context, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
		session, err := concurrency.NewSession(client, concurrency.WithTTL(int(math.Ceil(ttl.Seconds()))))
		if err != nil {
			return nil, err
		}
		mutex := concurrency.NewMutex(session, "/locks/"+name)
		lock := func(wait time.Duration) error {
			ctx, cancel := context.WithTimeout(ctx, wait)
			defer cancel()
			return protocol.RefusedIf(mutex.Lock(ctx), context.DeadlineExceeded)
		}
		if err := lock(wait); err != nil {
			session.Close()
			return nil, err
		}
		release := func() error {
			defer session.Close()
			return mutex.Unlock(context.Background())
		}
		return &protocol.Grant{Token: mutex.Header().Revision, Lost: session.Done(), Enter: lock, Release: release}, nil
	})
}
