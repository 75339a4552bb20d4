package quorumor

import (
	"bytes"
	"context"
	"errors"
	"os"
	"runtime"
	"testing"
	"time"
)

// pair starts the nodes n1 and n2 of a test cluster.
func pair(t *testing.T) (server, caller *Node) {
	start := func() *Node {
		node := must(Start(Options{TestCluster: t.Name(), Calls: true}))
		t.Cleanup(func() { node.Close() })
		equal(t, node.WaitJoined(0), nil)
		return node
	}
	return start(), start()
}

func callError(_ []byte, err error) *CallError { return err.(*CallError) }

func TestCalls(t *testing.T) {
	server, caller := pair(t)
	go func() {
		for item := range server.Items() {
			if call, ok := item.(*Call); ok {
				if call.Name == "echo" {
					call.Answer(call.Payload)
				}
				call.Fail([]byte("why")) // only the first reply counts
			}
		}
	}()
	large := bytes.Repeat([]byte{0, 1, 255}, 100_000)
	equal(t, must(caller.Call("n1", "echo", large, patience)), large)
	failed := callError(caller.Call("n1", "other", nil, patience))
	equal(t, []any{failed.Status, failed.Payload, errors.Is(failed, ErrFailed)}, []any{CallFailed, []byte("why"), true})
	unsent := callError(caller.Call("nobody", "echo", nil, patience))
	equal(t, []any{unsent.Status, CodeOf(unsent)}, []any{CallNotSent, CodeNotFound})
	equal(t, errors.Is(callError(caller.Call("n1", "", nil, 0)), ErrInvalid), true)

	equal(t, server.SetAllow([]Allow{{On: []string{"query:echo"}, From: []string{"role:ops"}}}), nil)
	equal(t, callError(caller.Call("n1", "echo", nil, patience)).Status, CallRefused)
}

func TestOpenCallsHoldNoThreads(t *testing.T) {
	const calls = 100
	server, caller := pair(t)
	threads := func() int { return len(must(os.ReadDir("/proc/self/task"))) }
	before := threads()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan *CallError)
	var unanswered []*Call
	open := func(ctx context.Context) {
		go func() { ended <- callError(caller.CallContext(ctx, "n1", "slow", nil, time.Hour)) }()
		unanswered = append(unanswered, next(t, server, func(*Call) bool { return true }))
	}
	open(context.Background())
	for i := 0; i < calls; i++ {
		open(ctx)
	}
	equal(t, threads() < before+calls/2, true)
	cancel()
	for i := 0; i < calls; i++ {
		err := <-ended
		equal(t, []any{err.Status, err.Err}, []any{CallMayHaveRun, context.Canceled})
	}
	caller.Close()
	err := <-ended
	equal(t, []any{err.Status, errors.Is(err, ErrClosed)}, []any{CallMayHaveRun, true})
	for _, call := range unanswered {
		equal(t, call.Decline(), nil)
	}
}

func TestTheMemberGetsTheDeadlineOfTheContext(t *testing.T) {
	server, caller := pair(t)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	go caller.CallContext(ctx, "n1", "slow", nil, time.Hour)
	left := time.Until(next(t, server, func(*Call) bool { return true }).Deadline)
	equal(t, left > 0 && left <= 10*time.Minute+time.Second, true)

	short, cancelShort := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancelShort()
	equal(t, callError(caller.CallContext(short, "n1", "slow", nil, time.Hour)).Err, context.DeadlineExceeded)
}

func TestAnIgnoredCallFreesItsSlotWithoutACollection(t *testing.T) {
	server := must(Start(Options{TestCluster: t.Name(), Calls: true, Settings: map[string]string{"call_slots": "1"}}))
	defer server.Close()
	caller := must(Start(Options{TestCluster: t.Name()}))
	defer caller.Close()
	equal(t, caller.WaitJoined(0), nil)
	ctx, cancel := context.WithCancel(context.Background())
	go caller.CallContext(ctx, "n1", "ignored", nil, time.Hour)
	ignored := next(t, server, func(*Call) bool { return true })
	cancel()
	go caller.Call("n1", "next", nil, time.Hour)
	equal(t, next(t, server, func(*Call) bool { return true }).Name, "next")
	runtime.KeepAlive(ignored)
}

func TestUnreadCallsAreNotSentAfterALeave(t *testing.T) {
	server, caller := pair(t)
	ended := make(chan *CallError, 2)
	call := func() { ended <- callError(caller.Call("n1", "slow", nil, time.Hour)) }
	go call()
	first := next(t, server, func(*Call) bool { return true })
	go call()
	eventually(t, func() bool { return must(server.Stats())["calls_delivered"] == 2 })
	go server.Leave(0)
	equal(t, (<-ended).Status, CallNotSent)
	first.Decline()
}

func TestOnlyReadMessagesAreAcknowledged(t *testing.T) {
	server, caller := pair(t)
	var results []chan error
	for _, name := range []string{"a", "b", "c"} {
		result := make(chan error, 1)
		results = append(results, result)
		go func(name string) { result <- caller.Send("n1", name, nil, time.Hour) }(name)
		eventually(t, func() bool { return must(server.Stats())["deliveries_untaken"] == uint64(len(results)) })
	}
	equal(t, next(t, server, func(*Message) bool { return true }).Name, "a")
	equal(t, <-results[0], nil)
	server.Close() // "b" waits at the channel, and "c" in the library
	equal(t, <-server.Items(), nil)
	equal(t, errors.Is(<-results[1], ErrFailed), true)
	equal(t, errors.Is(<-results[2], ErrFailed), true)
}

func TestRolesAndRoundTrips(t *testing.T) {
	_, node := pair(t)
	equal(t, next(t, node, func(n *Notice) bool { return n.Type == NoticeJoined }).Kind, "joined")
	eventually(t, func() bool { return must(node.RoundTrip("n1", "")).Measured })
	other := must(node.Nearest(""))[1]
	equal(t, []any{other.Name, other.Roles, other.RoundTrip.Time > 0}, []any{"n1", []string{"keymaster", "voter"}, true})
}

func TestIgnoredMessagesAreNotQueued(t *testing.T) {
	node := must(Start(Options{TestCluster: t.Name(), IgnoreMessages: true}))
	defer node.Close()
	equal(t, node.WaitJoined(0), nil)
	equal(t, node.Send("n1", "job", nil, patience), nil)
}
