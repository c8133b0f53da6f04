// The leader election of client-go, on a Lease. The arguments are the host of the API server, and the name of this client.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"time"

	"example.com/systems/protocol"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// The server makes up its own certificate, and only the machines of the run can reach it.
var leases = coordination.NewForConfigOrDie(&rest.Config{
	Host:            "https://" + os.Args[1] + ":6443",
	BearerToken:     "test",
	TLSClientConfig: rest.TLSClientConfig{Insecure: true},
	QPS:             -1,
})

// An elector has to watch a dead leader's Lease for a whole lease, so it is kept from one wait to the next.
var electors = map[string]*leaderelection.LeaderElector{}

// startedKey is the context key of the channel on which a run of an elector reports that it leads.
type startedKey struct{}

func newElector(name string, ttl time.Duration) (*leaderelection.LeaderElector, error) {
	// A Lease counts whole seconds. The other times have the proportions of the defaults: 15 s, 10 s and 2 s.
	ttl = (ttl + time.Second - 1).Truncate(time.Second)
	return leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  meta.ObjectMeta{Namespace: "default", Name: fmt.Sprintf("lock-%x", name)},
			Client:     leases,
			LockConfig: resourcelock.ResourceLockConfig{Identity: os.Args[2] + "_" + rand.Text()},
		},
		LeaseDuration:   ttl,
		RenewDeadline:   ttl * 10 / 15,
		RetryPeriod:     ttl * 2 / 15,
		ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(leading context.Context) {
				leading.Value(startedKey{}).(chan context.Context) <- leading
			},
			OnStoppedLeading: func() {},
		},
	})
}

func acquire(_ context.Context, name string, ttl, wait time.Duration) (_ *protocol.Grant, err error) {
	if electors[name] == nil {
		if electors[name], err = newElector(name, ttl); err != nil {
			return nil, err
		}
	}
	elector, started, ended := electors[name], make(chan context.Context, 1), make(chan struct{})
	ctx, cancel := context.WithCancel(context.WithValue(context.Background(), startedKey{}, started))
	go func() {
		defer close(ended)
		elector.Run(ctx)
	}()
	resign := func() error {
		cancel()
		<-ended
		return nil
	}
	select {
	case <-time.After(wait):
		_ = resign()
		return nil, protocol.ErrRefused
	case leading := <-started:
		return &protocol.Grant{Lost: leading.Done(), Release: resign}, nil
	}
}

func main() {
	protocol.Serve(acquire)
}
