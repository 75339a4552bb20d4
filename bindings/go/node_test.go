package quorumor

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"
)

const patience = time.Minute

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func eventually(t *testing.T, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the condition never held")
		}
	}
}

// next returns the next matching item of one type.
func next[T Item](t *testing.T, node *Node, matches func(T) bool) T {
	t.Helper()
	for timeout := time.After(patience); ; {
		select {
		case item := <-node.Items():
			if found, ok := item.(T); ok && matches(found) {
				return found
			}
		case <-timeout:
			t.Fatal("no such item")
		}
	}
}

func TestInvalidOptions(t *testing.T) {
	for text, options := range map[string]Options{
		"lan, wan, local":              {Preset: "fast"},
		"NUL":                          {Directory: "a\x00b"},
		"did you mean probe_interval?": {Settings: map[string]string{"probe_intervall": "1s"}},
	} {
		if _, err := Start(options); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want %q", err, text)
		}
	}
}

// TestCluster needs the agents that tests/bindings/go_test.py starts.
func TestCluster(t *testing.T) {
	seed := os.Getenv("QUORUMOR_TEST_SEED")
	if seed == "" {
		t.Skip("run `ctest -R go_module`")
	}
	node := must(Start(Options{
		Directory: os.Getenv("QUORUMOR_TEST_DIRECTORY"), Bind: []string{"127.0.0.1:0"}, Join: []string{seed},
		Preset: "local", Tags: map[string]string{"lang": "go"}, Queries: true, LogLevel: "info",
	}))
	defer node.Close()
	equal(t, next(t, node, func(l *LogEntry) bool { return l.Kind == "joined" }).Level, "info")
	next(t, node, func(n *Notice) bool { return n.Kind == "joined" })
	eventually(t, func() bool { return must(node.Stats())["members_alive"] == 3 })
	equal(t, must(node.Term()).Number, 1)
	equal(t, errors.Is(node.Succeed([]byte("junk")), ErrInvalid), true)

	for _, step := range []func(*testing.T, *Node){checkMembers, checkData, checkQueries, checkViews, checkLease, checkRotation, checkContexts} {
		step(t, node)
	}

	// Nobody answers this query, so only Close can end it.
	ended := make(chan error)
	go func() {
		_, err := node.Query("open", nil, QueryOptions{Timeout: time.Hour, Names: []string{"go"}})
		ended <- err
	}()
	next(t, node, func(q *Query) bool { return q.Name == "open" })
	equal(t, node.Leave(patience), nil)
	equal(t, node.Close(), nil)
	<-ended
	equal(t, errors.Is(node.SetTags(nil), ErrClosed), true)
	equal(t, CodeOf(node.SetTags(nil)), CodeClosed)
	for range node.Items() {
	}
}

func TestInvitation(t *testing.T) {
	if os.Getenv("QUORUMOR_TEST_SEED") == "" {
		t.Skip("run `ctest -R go_module`")
	}
	place := filepath.Dir(os.Getenv("QUORUMOR_TEST_DIRECTORY"))
	options := Options{
		Directory: filepath.Join(place, "invited"), Bind: []string{"127.0.0.1:0"}, Preset: "local",
		Invitation: filepath.Join(place, "unanswered"), Name: "invited-1", InvitationTimeout: time.Hour,
	}
	descriptors := len(must(os.ReadDir("/proc/self/fd")))
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	_, err := StartContext(ctx, options)
	equal(t, err, context.DeadlineExceeded)
	eventually(t, func() bool { return len(must(os.ReadDir("/proc/self/fd"))) <= descriptors })

	options.Invitation, options.InvitationTimeout = filepath.Join(place, "invitation"), patience
	node := must(Start(options))
	defer node.Close()
	next(t, node, func(n *Notice) bool { return n.Kind == "joined" })
	equal(t, must(node.Members())[0].Name, "invited-1")
	equal(t, node.Leave(patience), nil)
}

func checkMembers(t *testing.T, node *Node) {
	self := must(node.Members())[0]
	equal(t, []any{self.Name, self.Self, self.Tags["lang"]}, []any{"go", true, "go"})
	equal(t, self.Endpoints, must(node.Endpoints()))
	equal(t, node.SetTags(map[string]string{"a": "1", "b": ""}), nil)
	equal(t, must(node.Members())[0].Tags, map[string]string{"a": "1", "b": ""})
	eventually(t, func() bool {
		return reflect.DeepEqual(must(node.Nearest("n2"))[0].Checks, map[string]bool{"up": true, "down": false})
	})
	equal(t, errors.Is(node.Join("no port:x"), ErrInvalid), true)
}

func checkData(t *testing.T, node *Node) {
	large := bytes.Repeat([]byte{0, 1, 255}, 100_000)
	equal(t, node.Broadcast("large", large, EventOptions{}), nil)
	equal(t, next(t, node, func(e *Event) bool { return e.Name == "large" }).Payload, large)
	equal(t, errors.Is(node.Broadcast("late", nil, EventOptions{TTL: -time.Second}), ErrInvalid), true)

	equal(t, CodeOf(node.Send("nobody", "job", nil, 0)), CodeNotFound)
	equal(t, node.Send("n1", "job", nil, 0), nil)
	sent := make(chan error)
	go func() { sent <- node.Send("go", "job", []byte("input"), patience) }()
	equal(t, next(t, node, func(m *Message) bool { return m.Member == "go" }).Payload, []byte("input"))
	equal(t, <-sent, nil)

	eventually(t, func() bool { return len(must(node.States("service/"))) == 1 })
	equal(t, must(node.States("service/"))[0].Values, map[string][]byte{"service/db": []byte("5432")})
	for _, changes := range []map[string][]byte{{"a": {0, 1}, "empty": {}}, {"a": nil}} {
		equal(t, node.ChangeState(changes), nil)
		equal(t, next(t, node, func(s *State) bool { return s.Member == "go" }).Values, changes)
	}
}

func checkQueries(t *testing.T, node *Node) {
	result := must(node.Query("hello", []byte("you"), QueryOptions{Tags: map[string][]string{"role": {"web", "db"}}}))
	equal(t, len(result.Answers), 1)
	equal(t, strings.TrimSpace(string(result.Answers[0].Payload)), "hello you")

	for _, c := range []struct {
		reply func(*Query) error
		want  Answer
	}{
		{func(q *Query) error { return q.Answer(nil) }, Answer{Member: "go", Payload: []byte{}}},
		{func(q *Query) error { return q.Fail([]byte("no")) }, Answer{Member: "go", Payload: []byte("no"), Failed: true}},
		{(*Query).Decline, Answer{Member: "go"}},
	} {
		results := make(chan Answers)
		go func() { results <- must(node.Query("own", nil, QueryOptions{Names: []string{"go"}})) }()
		equal(t, c.reply(next(t, node, func(q *Query) bool { return q.Name == "own" })), nil)
		equal(t, (<-results).Answers, []Answer{c.want})
	}
}

func checkViews(t *testing.T, node *Node) {
	eventually(t, func() bool { return len(must(node.View()).Members) == 3 && must(node.Quorum()).InTouch })
	leader := must(node.Leader(Among{}))
	equal(t, []any{leader.Members[0].Name, leader.Token > 0}, []any{"n1", true})
	equal(t, len(must(node.Leader(Among{Role: "nobody"})).Members), 0)
	equal(t, len(must(node.Owners([]byte("key"), 3, Among{Role: "keymaster"})).Members), 2)
}

func checkLease(t *testing.T, node *Node) {
	east := Among{Zone: "east"}
	equal(t, node.HoldsLease(east, 0), false)
	eventually(t, func() bool {
		lease := must(node.AskLease(east))
		return lease.Held && lease.Leader == "go" && lease.Token > 0 && lease.Until > 0 && node.HoldsLease(east, 0)
	})
	equal(t, node.HoldsLease(east, time.Hour), false)
	equal(t, node.ReleaseLease(east), nil)
	equal(t, node.HoldsLease(east, 0), false)
	refused := must(node.AskLease(Among{}))
	equal(t, []any{refused.Held, refused.Leader}, []any{false, "n1"})
}

// Nobody answers these queries, so only their contexts can end them.
func checkContexts(t *testing.T, node *Node) {
	own, goroutines := QueryOptions{Timeout: time.Hour, Names: []string{"go"}}, runtime.NumGoroutine()
	ctx, cancel := context.WithCancel(context.Background())
	equal(t, node.SendContext(ctx, "n1", "job", nil, 0), nil)
	ended := make(chan error)
	go func() {
		_, err := node.QueryContext(ctx, "cancelled", nil, own)
		ended <- err
	}()
	query := next(t, node, func(q *Query) bool { return q.Name == "cancelled" })
	cancel()
	equal(t, <-ended, context.Canceled)
	equal(t, query.Answer(nil), nil) // too late, and harmless

	equal(t, node.LeaveContext(ctx, 0), context.Canceled)
	equal(t, node.ChangeStateContext(ctx, map[string][]byte{"never": {}}), context.Canceled)
	equal(t, len(must(node.States("never"))), 0)

	for i := 0; i < 20; i++ { // more than the limit of open queries
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		_, err := node.QueryContext(ctx, "late", nil, own)
		cancel()
		equal(t, err, context.DeadlineExceeded)
	}
	eventually(t, func() bool { return runtime.NumGoroutine() <= goroutines })
}

func checkRotation(t *testing.T, node *Node) {
	eventually(t, func() bool { return must(node.Keys()).RotationAllowedIn == 0 })
	before := must(node.Keys()).Epoch
	equal(t, must(node.RotateKey(0)), before+1)
	equal(t, must(node.Keys()).Holders, 3)
	eventually(t, func() bool { return must(node.Keys()).RetiredThrough == before })
}
