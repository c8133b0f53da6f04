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

func acquire(name string, ttl, wait time.Duration) (*protocol.Grant, error) {
	// A Lease counts whole seconds. The other times have the proportions of the defaults: 15 s, 10 s and 2 s.
	ttl = (ttl + time.Second - 1).Truncate(time.Second)
	started, ended := make(chan context.Context, 1), make(chan struct{})
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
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
			OnStartedLeading: func(leading context.Context) { started <- leading },
			OnStoppedLeading: func() { close(ended) },
		},
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go elector.Run(ctx)
	resign := func() error {
		cancel()
		<-ended
		return nil
	}
	// A new elector has to watch a dead leader's Lease for a whole lease, so a shorter wait could never succeed.
	select {
	case <-time.After(max(wait, 2*ttl)):
		return nil, resign()
	case leading := <-started:
		context.AfterFunc(leading, func() {
			if ctx.Err() == nil {
				protocol.Say(protocol.Message{"lost": name})
			}
		})
		return &protocol.Grant{Release: resign}, nil
	}
}

func main() {
	protocol.Serve(acquire)
}
