// The Mutex of etcd's own client, with renewals and a deadline added. cmd/etcd-mutex has no additions.
// The arguments are the hosts of the members, and the number of this client.
package main

import (
	"context"
	"math"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"example.com/systems/protocol"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var members = protocol.Addresses("2379")
var member atomic.Int64

// nextMember moves on to another member. The client uses one at a time, as the library's keep-alive stream does.
// Renewals that went to each in turn would also reach a replaced leader, and hide what it does without them.
func nextMember() string {
	return members[int(member.Add(1))%len(members)]
}

// A session, with the time up to which etcd has promised to keep it.
type session struct {
	*concurrency.Session
	sync.Mutex
	until time.Time
	held  map[string]bool
}

// open starts a session. The library tells of its end up to a second after the lease is over. So the
// client renews the lease itself too, and counts the validity from the moment at which it asked.
func open(ctx context.Context, client *etcd.Client, ttl time.Duration) (*session, error) {
	asked := time.Now()
	lease, err := client.Grant(ctx, int64(math.Ceil(ttl.Seconds())))
	if err != nil {
		return nil, err
	}
	inner, err := concurrency.NewSession(client, concurrency.WithLease(lease.ID))
	if err != nil {
		return nil, err
	}
	ttl = time.Duration(lease.TTL) * time.Second
	opened := &session{Session: inner, until: asked.Add(ttl), held: map[string]bool{}}
	go opened.renew(ttl)
	return opened, nil
}

func (s *session) renew(ttl time.Duration) {
	for {
		select {
		case <-s.Done():
			s.tell(func(name string) protocol.Message { return protocol.Message{"lost": name} })
			return
		case <-time.After(ttl / 3):
		}
		asked := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), ttl/3)
		_, err := s.Client().KeepAliveOnce(ctx, s.Lease())
		cancel()
		if err != nil {
			s.Client().SetEndpoints(nextMember())
			continue
		}
		s.Lock()
		s.until = asked.Add(ttl)
		s.Unlock()
		s.tell(func(name string) protocol.Message {
			return protocol.Message{"renewed": name, "valid_ms": time.Until(s.until).Milliseconds()}
		})
	}
}

func (s *session) tell(notice func(name string) protocol.Message) {
	s.Lock()
	defer s.Unlock()
	for name := range s.held {
		protocol.Say(notice(name))
	}
}

func (s *session) isOver() bool {
	select {
	case <-s.Done():
		return true
	default:
		return false
	}
}

// acquire ends the session if a key of it may stay behind, because the key would block everybody.
func (s *session) acquire(ctx context.Context, name string) (*protocol.Grant, error) {
	mutex := concurrency.NewMutex(s.Session, "/locks/"+name)
	if err := mutex.Lock(ctx); err != nil {
		s.Orphan()
		return nil, err
	}
	s.Lock()
	defer s.Unlock()
	s.held[name] = true
	release := func() error {
		s.Lock()
		delete(s.held, name)
		s.Unlock()
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		err := mutex.Unlock(ctx)
		if err != nil {
			s.Orphan()
		}
		return err
	}
	return &protocol.Grant{Token: mutex.Header().Revision, Until: s.until, Release: release}, nil
}

func main() {
	number, _ := strconv.ParseInt(os.Args[2], 10, 64)
	member.Store(number)
	// After a failed wait, Lock deletes its key without a deadline. Only pings end that call if the member loses power.
	client, err := etcd.New(etcd.Config{
		Endpoints:            []string{nextMember()},
		DialKeepAliveTime:    30 * time.Second,
		DialKeepAliveTimeout: 10 * time.Second,
	})
	if err != nil {
		panic(err)
	}
	var current *session
	protocol.Serve(func(_ context.Context, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
		ctx, cancel := context.WithTimeout(context.Background(), wait)
		defer cancel()
		if current == nil || current.isOver() {
			if current, err = open(ctx, client, ttl); err != nil {
				client.SetEndpoints(nextMember())
				return nil, protocol.RefusedIf(err, context.DeadlineExceeded)
			}
		}
		grant, err := current.acquire(ctx, name)
		return grant, protocol.RefusedIf(err, context.DeadlineExceeded)
	})
}
