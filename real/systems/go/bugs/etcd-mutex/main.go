// Shows that an etcd session outlives its lease, so that a Mutex has two holders, without fencepost.
package main

import (
	"context"
	"fmt"
	"time"

	"example.com/systems/bugs/native"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"
)

const leaseSeconds = 5

// watchLease ends the session unless it gets a renewal that was sent less than a lease ago, with a margin.
func watchLease(session *concurrency.Session, renewed time.Time) {
	timer := time.AfterFunc(leaseSeconds*time.Second, session.Orphan)
	for session.Ctx().Err() == nil {
		timer.Reset(leaseSeconds*time.Second*9/10 - time.Since(renewed))
		time.Sleep(time.Second)
		sent := time.Now()
		if _, err := session.Client().KeepAliveOnce(session.Ctx(), session.Lease()); err == nil {
			renewed = sent
		}
	}
}

func hasTwoHolders(wayRound bool) bool {
	lock := func(network *native.Network) context.Context {
		client := native.Must(etcd.New(etcd.Config{
			Endpoints:   []string{"unix://" + native.Socket()},
			DialOptions: []grpc.DialOption{grpc.WithContextDialer(network.Dial)},
		}))
		start := time.Now()
		session := native.Must(concurrency.NewSession(client, concurrency.WithTTL(leaseSeconds)))
		if wayRound {
			go watchLease(session, start)
		}
		native.Check(concurrency.NewMutex(session, fmt.Sprint("/orders-", wayRound)).Lock(session.Ctx()))
		return session.Ctx()
	}
	network := new(native.Network)
	first := lock(network)
	// The session renews after about 2 s. That reply is under way when the cut comes.
	time.Sleep(1300 * time.Millisecond)
	network.DelayNextReply(2 * time.Second)
	time.Sleep(1500 * time.Millisecond)
	network.Cut()
	native.Check(first.Err())
	return native.Overlaps(first, lock(new(native.Network)))
}

func main() {
	native.Compare("two holders after a late reply and a cut", hasTwoHolders)
}
