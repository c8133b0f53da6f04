// Package protocol answers fencepost's lines of JSON for the Go clients.
package protocol

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"sync"
	"time"
)

// Message is an answer or a notice.
type Message map[string]any

// ErrRefused means that the wait is over, or that the lock is no longer held.
var ErrRefused = errors.New("refused")

// Grant is a lock that an owner holds. Only Release is required.
type Grant struct {
	// Token is the fencing token, or 0 if there is none.
	Token int64
	// Until is the end of the lease, or zero if the library does not tell it. Extend has to update it.
	Until time.Time
	// Lost is closed when the library reports the loss of the lock.
	Lost    <-chan struct{}
	Release func() error
	Extend  func(ttl time.Duration) error
	// Enter is a second acquire by the holder.
	Enter func(wait time.Duration) error

	released chan struct{}
}

// Acquire takes a lock. Several owners may call it at once. The context ends only if the acquire is cancelled.
type Acquire func(ctx context.Context, name string, ttl, wait time.Duration) (*Grant, error)

type holding struct {
	Owner int    `json:"owner"`
	Lock  string `json:"lock"`
}

type request struct {
	holding
	ID     int64  `json:"id"`
	Op     string `json:"op"`
	TTLMs  int64  `json:"ttl_ms"`
	WaitMs int64  `json:"wait_ms"`
}

var (
	output sync.Mutex
	// grants maps each holding to its latest *Grant.
	grants sync.Map
)

// Addresses returns the hosts of the first argument. Those without a port get this one.
func Addresses(port string) []string {
	addresses := strings.Split(os.Args[1], ",")
	for i, address := range addresses {
		if !strings.Contains(address, ":") {
			addresses[i] += ":" + port
		}
	}
	return addresses
}

// RefusedIf returns ErrRefused if err is one of the library's refusals, and err otherwise.
func RefusedIf(err error, refusals ...error) error {
	for _, refusal := range refusals {
		if errors.Is(err, refusal) {
			return ErrRefused
		}
	}
	return err
}

// Say prints a message. Any goroutine may call it.
func Say(message Message) {
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(message); err != nil {
		panic(err)
	}
}

// Serve answers requests until the standard input ends.
func Serve(acquire Acquire) {
	cancels := map[int64]context.CancelFunc{}
	for input := json.NewDecoder(os.Stdin); ; {
		var next request
		if input.Decode(&next) != nil {
			return
		}
		if next.Op == "cancel" {
			cancels[next.ID]()
			continue
		}
		ctx, cancel := context.WithCancel(context.Background())
		cancels[next.ID] = cancel
		go next.serve(ctx, acquire)
	}
}

func (r request) serve(ctx context.Context, acquire Acquire) {
	ttl, wait := time.Duration(r.TTLMs)*time.Millisecond, time.Duration(r.WaitMs)*time.Millisecond
	stored, _ := grants.Load(r.holding)
	held, _ := stored.(*Grant)
	switch r.Op {
	case "acquire":
		grant, err := acquire(ctx, r.Lock, ttl, wait)
		if err != nil {
			r.answer(nil, err)
			return
		}
		grant.released = make(chan struct{})
		grants.Store(r.holding, grant)
		r.answer(grant, nil)
		r.watch(grant)
	case "extend":
		r.answer(held, held.Extend(ttl))
	case "enter":
		r.answer(nil, held.Enter(wait))
	case "release":
		// The send waits for watch, so that the release is never reported as a loss.
		held.released <- struct{}{}
		r.answer(nil, held.Release())
	default:
		r.answer(nil, errors.ErrUnsupported)
	}
}

// watch reports the loss of a grant, and returns at its release.
func (h holding) watch(grant *Grant) {
	select {
	case <-grant.released:
	case <-grant.Lost:
		notice := Message{"lost": h.Lock}
		if h.Owner != 0 {
			notice["owner"] = h.Owner
		}
		Say(notice)
		<-grant.released
	}
}

func (r request) answer(grant *Grant, err error) {
	if err != nil && !errors.Is(err, ErrRefused) {
		Say(Message{"id": r.ID, "error": err.Error()})
		return
	}
	answer := Message{"id": r.ID, "ok": err == nil}
	if err == nil && grant != nil {
		if grant.Token != 0 {
			answer["token"] = grant.Token
		}
		if !grant.Until.IsZero() {
			answer["valid_ms"] = time.Until(grant.Until).Milliseconds()
		}

	}
	Say(answer)
}
