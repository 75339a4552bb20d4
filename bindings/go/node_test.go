package quorumor

import (
	"bytes"
	"errors"
	"os"
	"reflect"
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

	for _, step := range []func(*testing.T, *Node){checkMembers, checkData, checkQueries, checkViews, checkRotation} {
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
	for range node.Items() {
	}
}

func checkMembers(t *testing.T, node *Node) {
	self := must(node.Members())[0]
	equal(t, []any{self.Name, self.Self, self.Tags["lang"]}, []any{"go", true, "go"})
	equal(t, self.Endpoints, must(node.Endpoints()))
	equal(t, node.SetTags(map[string]string{"a": "1", "b": ""}), nil)
	equal(t, must(node.Members())[0].Tags, map[string]string{"a": "1", "b": ""})
	equal(t, errors.Is(node.Join("no port:x"), ErrInvalid), true)
}

func checkData(t *testing.T, node *Node) {
	large := bytes.Repeat([]byte{0, 1, 255}, 100_000)
	equal(t, node.Broadcast("large", large, EventOptions{}), nil)
	equal(t, next(t, node, func(e *Event) bool { return e.Name == "large" }).Payload, large)
	equal(t, errors.Is(node.Broadcast("late", nil, EventOptions{TTL: -time.Second}), ErrInvalid), true)

	equal(t, node.Send("n1", "job", nil, 0), nil)
	equal(t, node.Send("go", "job", []byte("input"), 0), nil)
	equal(t, next(t, node, func(m *Message) bool { return m.Member == "go" }).Payload, []byte("input"))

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

func checkRotation(t *testing.T, node *Node) {
	eventually(t, func() bool { return must(node.Keys()).RotationAllowedIn == 0 })
	before := must(node.Keys()).Epoch
	equal(t, must(node.RotateKey(0)), before+1)
	equal(t, must(node.Keys()).Holders, 3)
	eventually(t, func() bool { return must(node.Keys()).RetiredThrough == before })
}
