// Package quorumor makes a Go program a member of a quorumor cluster. It uses the C library libquorumor-c.
//
// All methods are safe for concurrent use. A duration of zero selects the stated default. Everything that other members
// send is untrusted input.
//
// Each call that waits has a form with a context, which returns the context's error as soon as the context is done.
// Timeouts apply in both forms.
package quorumor

// #include <quorumor/quorumor.h>
import "C"

import (
	"context"
	"errors"
	"sync"
	"time"
	"unsafe"
)

// Node is a running member.
type Node struct {
	mutex      sync.RWMutex // calls share it, and Close takes it to destroy the handle
	handle     *C.quorumor_node
	outcomes   *outcomes
	briefCalls chan struct{} // a semaphore
	offering   sync.Mutex    // held from an item's offer until its confirmation, which must precede the close
	drained    chan struct{} // closed once receive no longer uses the handle
	items      chan Item
	closing    chan struct{}
	once       sync.Once
}

// EventOptions are the options of Broadcast and Propose.
type EventOptions struct {
	TTL  time.Duration // how long members pass the event on; default 1 minute
	Zone string        // the only zone that gets it; empty: all
}

// QueryOptions selects the members that a query asks. The zero value asks all of them, including this node.
type QueryOptions struct {
	Timeout      time.Duration // default 10 seconds
	Names        []string
	Tags         map[string][]string // each key must have one of its values
	Zone         string
	LargeAnswers bool // accept 16 MiB instead of 900 bytes
}

// Among limits a choice to the members with this role and this zone. An empty text matches all.
type Among struct{ Role, Zone string }

// Start returns once the node's sockets are bound. The node joins in the background. With an invitation and no
// credential in the directory, Start first waits until the node is admitted.
func Start(options Options) (*Node, error) { return StartContext(context.Background(), options) }

// StartContext is Start with a context. The context does not affect a node that has started.
func StartContext(ctx context.Context, options Options) (*Node, error) {
	var a arguments
	var converted *C.quorumor_options
	var handle *C.quorumor_node
	a.check(func() C.quorumor_status { return C.quorumor_options_create(&converted) })
	defer C.quorumor_options_destroy(converted)
	options.apply(&a, converted)
	if a.err == nil {
		a.err = checkContext(ctx, func() C.quorumor_status { return C.quorumor_start(converted, &handle) })
	}
	if err := a.finish(); err != nil {
		return nil, err
	}
	n := &Node{
		handle: handle, outcomes: collect(handle), briefCalls: make(chan struct{}, briefCallsMax),
		items: make(chan Item), closing: make(chan struct{}), drained: make(chan struct{}),
	}
	go n.receive()
	return n, nil
}

// Items returns the channel of everything that the node delivers. It is closed when the node has ended. Unread items
// wait in a bounded queue: see Overflow. A message is acknowledged, and an event is recorded as delivered, only when
// you read it.
func (n *Node) Items() <-chan Item { return n.items }

// receive moves items from the C library's queue to the channel.
func (n *Node) receive() {
	for {
		var raw *C.quorumor_item
		status := C.quorumor_next_unconfirmed(n.handle, -1, &raw)
		if status == C.QUORUMOR_TIMEOUT {
			continue // a signal
		}
		if status != C.QUORUMOR_OK {
			break
		}
		n.pass(raw)
	}
	close(n.items)
	close(n.drained)
}

// pass offers an item to the program, and confirms it if the program has read it.
func (n *Node) pass(raw *C.quorumor_item) {
	n.offering.Lock()
	defer n.offering.Unlock()
	if raw.kind == C.QUORUMOR_QUERY || raw.kind == C.QUORUMOR_CALL {
		n.offer(toRequest(raw))
		return
	}
	defer C.quorumor_free(unsafe.Pointer(raw))
	if n.offer(toItem(raw)) {
		C.quorumor_confirm(n.handle, raw)
	}
}

// The item that is offered has left the library's queue, so this package checks whether a call is still wanted.
const withdrawalCheck = 10 * time.Millisecond

func (n *Node) offer(item Item) (isTaken bool) {
	select {
	case <-n.closing:
		return false
	default:
	}
	select {
	case n.items <- item:
		return true
	default:
	}
	var checks <-chan time.Time
	call := callIn(item)
	if call != nil {
		ticker := time.NewTicker(withdrawalCheck)
		defer ticker.Stop()
		checks = ticker.C
	}
	for {
		select {
		case n.items <- item:
			return true
		case <-n.closing:
			return false
		case <-checks:
			if call.skipIfWithdrawn() {
				return false
			}
		}
	}
}

// Close stops the node, ends waiting calls and discards unread items. The sender of an unread message gets an error,
// and an unread event comes again after a restart if it still lives. Without Leave, the other members see a failure.
// It always returns nil.
func (n *Node) Close() error {
	n.once.Do(func() {
		close(n.closing)
		n.offering.Lock()
		C.quorumor_close(n.handle)
		n.offering.Unlock()
		<-n.outcomes.ended
		<-n.drained
		n.mutex.Lock()
		defer n.mutex.Unlock()
		C.quorumor_destroy(n.handle)
		n.handle = nil
	})
	return nil
}

func (n *Node) call(a *arguments, function func(*C.quorumor_node) C.quorumor_status) error {
	n.mutex.RLock()
	defer n.mutex.RUnlock()
	if n.handle == nil {
		a.err = ErrClosed
	}
	a.check(func() C.quorumor_status { return function(n.handle) })
	return a.finish()
}

// get calls a C function that has a result, and converts and frees that.
func get[From, To any](n *Node, a *arguments, convert func(*From) To,
	function func(*C.quorumor_node, **From) C.quorumor_status) (out To, err error) {
	var result *From
	if err = n.call(a, func(h *C.quorumor_node) C.quorumor_status { return function(h, &result) }); err != nil {
		return out, err
	}
	defer C.quorumor_free(unsafe.Pointer(result))
	return convert(result), nil
}

// WaitJoined waits until this node is in its cluster and can send. After the timeout, by default 1 minute, it returns
// ErrFailed with the reason, and the node keeps trying.
func (n *Node) WaitJoined(timeout time.Duration) error {
	return n.WaitJoinedContext(context.Background(), timeout)
}

// WaitJoinedContext is WaitJoined with a context.
func (n *Node) WaitJoinedContext(ctx context.Context, timeout time.Duration) error {
	var a arguments
	wait := a.milliseconds(timeout, time.Minute)
	return n.await(ctx, &a, nil, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_wait_joined(h, wait, nil, nil, operation)
	})
}

// Join also joins through this HOST[:PORT], in the background.
func (n *Node) Join(endpoint string) error {
	var a arguments
	text := a.text(endpoint)
	return n.call(&a, func(h *C.quorumor_node) C.quorumor_status { return C.quorumor_join(h, text) })
}

// Renew adopts the credential that `quorumor apply` has put into the directory.
func (n *Node) Renew() error { return n.RenewContext(context.Background()) }

// RenewContext is Renew with a context.
func (n *Node) RenewContext(ctx context.Context) error {
	return n.await(ctx, new(arguments), nil, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_renew(h, nil, nil, operation)
	})
}

// Leave tells the other members that this node leaves. It returns ErrTimeout if too few of them acknowledge that. The
// default timeout is 6 seconds.
func (n *Node) Leave(timeout time.Duration) error {
	return n.LeaveContext(context.Background(), timeout)
}

// LeaveContext is Leave with a context. The node keeps leaving after a cancellation.
func (n *Node) LeaveContext(ctx context.Context, timeout time.Duration) error {
	var a arguments
	wait := a.milliseconds(timeout, 6*time.Second)
	// The node's thread enforces the timeout, but a stalled disk can block that thread.
	limited, cancel := context.WithTimeout(ctx, time.Duration(wait)*time.Millisecond+cancelWait)
	defer cancel()
	err := n.await(limited, &a, nil, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_leave(h, wait, nil, nil, operation)
	})
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return &failure{ErrTimeout, CodeTimedOut, "the leave has not ended in time, so some members may report a failure"}
	}
	return err
}

// Members returns all members, this node first.
func (n *Node) Members() ([]Member, error) {
	return get(n, new(arguments), toMembers, func(h *C.quorumor_node, out **C.quorumor_members) C.quorumor_status {
		return C.quorumor_get_members(h, out)
	})
}

// Endpoints returns HOST:PORT of each socket, with its actual port.
func (n *Node) Endpoints() ([]string, error) {
	return get(n, new(arguments), toTexts, func(h *C.quorumor_node, out **C.quorumor_texts) C.quorumor_status {
		return C.quorumor_get_endpoints(h, out)
	})
}

// Stats returns counters and gauges by name.
func (n *Node) Stats() (map[string]uint64, error) {
	return get(n, new(arguments), toStats, func(h *C.quorumor_node, out **C.quorumor_stats) C.quorumor_status {
		return C.quorumor_get_stats(h, out)
	})
}

// SetTags replaces all tags of this node: at most 512 bytes.
func (n *Node) SetTags(tags map[string]string) error {
	var a arguments
	var pairs []C.quorumor_pair
	for key, value := range tags {
		pairs = append(pairs, a.pair(key, value))
	}
	items, count := array(&a, pairs)
	return n.call(&a, func(h *C.quorumor_node) C.quorumor_status { return C.quorumor_set_tags(h, items, count) })
}

// RoundTrip returns the time between two members, given by their names or ids. An empty text means this node. It sends
// nothing, and a member can lie about its own position.
func (n *Node) RoundTrip(member, other string) (RoundTrip, error) {
	var a arguments
	from, to := a.text(member), a.text(other)
	return get(n, &a, toRoundTrip, func(h *C.quorumor_node, out **C.quorumor_round_trip) C.quorumor_status {
		return C.quorumor_get_round_trip(h, from, to, out)
	})
}

// Nearest returns all members by their distance from this one. An empty text means this node.
func (n *Node) Nearest(member string) ([]NearMember, error) {
	var a arguments
	from := a.text(member)
	return get(n, &a, toNearMembers, func(h *C.quorumor_node, out **C.quorumor_near_members) C.quorumor_status {
		return C.quorumor_get_nearest(h, from, out)
	})
}

// SetAllow replaces Options.Allow. The new rules also apply to the queued items, except the next one, which Items
// already offers. An invalid rule changes nothing.
func (n *Node) SetAllow(rules []Allow) error {
	var a arguments
	var converted []C.quorumor_rule
	for _, rule := range rules {
		converted = append(converted, a.rule(rule))
	}
	items, count := array(&a, converted)
	return n.call(&a, func(h *C.quorumor_node) C.quorumor_status { return C.quorumor_set_allow(h, items, count) })
}

// Broadcast sends an event of at most 16 MiB.
func (n *Node) Broadcast(name string, payload []byte, options EventOptions) error {
	var a arguments
	text, ttl, zone := a.text(name), a.milliseconds(options.TTL, time.Minute), a.optionalText(options.Zone)
	return n.call(&a, func(h *C.quorumor_node) C.quorumor_status {
		return C.quorumor_broadcast(h, text, address(payload), C.size_t(len(payload)), ttl, zone)
	})
}

// Propose is like Broadcast, but members get the event only when a quorum has proposed the same name and payload.
func (n *Node) Propose(name string, payload []byte, options EventOptions) error {
	var a arguments
	text, ttl, zone := a.text(name), a.milliseconds(options.TTL, time.Minute), a.optionalText(options.Zone)
	return n.call(&a, func(h *C.quorumor_node) C.quorumor_status {
		return C.quorumor_propose(h, text, address(payload), C.size_t(len(payload)), ttl, zone)
	})
}

// Send sends at most 16 MiB to one member, given by its name or id, and waits until its program has read the message.
// The default timeout is 10 seconds.
func (n *Node) Send(member, name string, payload []byte, timeout time.Duration) error {
	return n.SendContext(context.Background(), member, name, payload, timeout)
}

// SendContext is Send with a context. The member may still get a cancelled message.
func (n *Node) SendContext(ctx context.Context, member, name string, payload []byte, timeout time.Duration) error {
	var a arguments
	to, text, wait := a.text(member), a.text(name), a.milliseconds(timeout, 10*time.Second)
	return n.await(ctx, &a, nil, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_send(h, to, text, address(payload), C.size_t(len(payload)), wait, nil, nil, operation)
	})
}

// Query asks members, and waits for all answers or the timeout.
func (n *Node) Query(name string, payload []byte, options QueryOptions) (Answers, error) {
	return n.QueryContext(context.Background(), name, payload, options)
}

// QueryContext is Query with a context. A node has at most 16 open queries, and a cancelled one counts until its
// answers, its timeout or the context's deadline have come.
func (n *Node) QueryContext(ctx context.Context, name string, payload []byte, options QueryOptions) (Answers, error) {
	var a arguments
	wait := a.milliseconds(options.Timeout, 10*time.Second)
	deadline, hasDeadline := ctx.Deadline()
	if left := time.Until(deadline); hasDeadline && left < time.Duration(wait)*time.Millisecond {
		if left <= 0 {
			return Answers{}, context.DeadlineExceeded
		}
		wait = a.milliseconds(left, 0)
	}
	var names []*C.char
	for _, member := range options.Names {
		names = append(names, a.text(member))
	}
	var tags []C.quorumor_pair
	for key, values := range options.Tags {
		if len(values) == 0 {
			a.refuse("tag %.64q of the query has no values, so no member can match; list at least one", key)
		}
		for _, value := range values {
			tags = append(tags, a.pair(key, value))
		}
	}
	filter := C.quorumor_filter{zone: a.optionalText(options.Zone)}
	filter.names.items, filter.names.count = array(&a, names)
	filter.tags.items, filter.tags.count = array(&a, tags)
	text, large := a.text(name), C.bool(options.LargeAnswers)
	var answers Answers
	use := func(outcome *C.quorumor_outcome) { answers = toAnswers(outcome.answers) }
	err := n.await(ctx, &a, use, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_query(h, text, address(payload), C.size_t(len(payload)), wait, &filter, large, nil, nil, operation)
	})
	if err == nil && hasDeadline && time.Until(deadline) <= 0 {
		return Answers{}, context.DeadlineExceeded // the query may end just before the context notices its deadline
	}
	return answers, err
}

// ChangeState changes all of these keys or none, and returns when they are on disk. A nil value deletes its key.
func (n *Node) ChangeState(changes map[string][]byte) error {
	return n.ChangeStateContext(context.Background(), changes)
}

// ChangeStateContext is ChangeState with a context. A cancelled change may still be stored.
func (n *Node) ChangeStateContext(ctx context.Context, changes map[string][]byte) error {
	var a arguments
	var pairs []C.quorumor_pair
	for key, value := range changes {
		pair := a.pair(key, string(value))
		if value == nil {
			pair.value = nil
		}
		pairs = append(pairs, pair)
	}
	items, count := array(&a, pairs)
	return n.await(ctx, &a, nil, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_change_state(h, items, count, nil, nil, operation)
	})
}

// States returns the keys that begin with prefix, of each member that has one. That includes failed members.
func (n *Node) States(prefix string) ([]State, error) {
	var a arguments
	text := a.text(prefix)
	return get(n, &a, toStates, func(h *C.quorumor_node, out **C.quorumor_states) C.quorumor_status {
		return C.quorumor_get_states(h, text, out)
	})
}

// View returns the agreed view, with its members in order of entry.
func (n *Node) View() (View, error) {
	return get(n, new(arguments), toView, func(h *C.quorumor_node, out **C.quorumor_view) C.quorumor_status {
		return C.quorumor_get_view(h, out)
	})
}

// Leader returns the view's token, and the one matching member that has been in the view longest, if there is one.
func (n *Node) Leader(among Among) (View, error) {
	var a arguments
	role, zone := a.text(among.Role), a.text(among.Zone)
	return get(n, &a, toView, func(h *C.quorumor_node, out **C.quorumor_view) C.quorumor_status {
		return C.quorumor_get_leader(h, role, zone, out)
	})
}

// Owners returns the view's token, and the members that own a key, the primary first.
func (n *Node) Owners(key []byte, replicas int, among Among) (View, error) {
	var a arguments
	most, role, zone := a.count(replicas), a.text(among.Role), a.text(among.Zone)
	return get(n, &a, toView, func(h *C.quorumor_node, out **C.quorumor_view) C.quorumor_status {
		return C.quorumor_get_owners(h, address(key), C.size_t(len(key)), most, role, zone, out)
	})
}

// Quorum says whether this node can expect further views.
func (n *Node) Quorum() (Quorum, error) {
	return get(n, new(arguments), toQuorum, func(h *C.quorumor_node, out **C.quorumor_quorum) C.quorumor_status {
		return C.quorumor_get_quorum(h, out)
	})
}

// AskLease asks the voters for the leader's lease or its renewal, and waits for one probe interval at most. A refusal
// is no error, and does not shorten an earlier lease. Call it every 200 ms or so: only a leader sends anything. It
// returns ErrFailed while this node has no view, and if no member matches.
func (n *Node) AskLease(among Among) (Lease, error) {
	return n.AskLeaseContext(context.Background(), among)
}

// AskLeaseContext is AskLease with a context.
func (n *Node) AskLeaseContext(ctx context.Context, among Among) (Lease, error) {
	var a arguments
	role, zone := a.text(among.Role), a.text(among.Zone)
	var lease Lease
	use := func(outcome *C.quorumor_outcome) { lease = toLease(outcome.lease) }
	err := n.await(ctx, &a, use, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_ask_lease(h, role, zone, nil, nil, operation)
	})
	return lease, err
}

// HoldsLease reports whether this node's lease is not released and lasts longer than margin. It never waits, and is
// false after any error. Use it instead of a timer: Go's clock stands still while the machine is suspended.
func (n *Node) HoldsLease(among Among, margin time.Duration) bool {
	var a arguments
	var holds C.bool
	role, zone, least := a.text(among.Role), a.text(among.Zone), a.milliseconds(margin, 0)
	err := n.call(&a, func(h *C.quorumor_node) C.quorumor_status {
		holds = C.quorumor_holds_lease(h, role, zone, least)
		return C.QUORUMOR_OK
	})
	return err == nil && bool(holds)
}

// ReleaseLease says that this program has stopped acting, so the next leader need not wait for the lease to end. Call
// it before Leave, and when another member leads.
func (n *Node) ReleaseLease(among Among) error {
	var a arguments
	role, zone := a.text(among.Role), a.text(among.Zone)
	return n.call(&a, func(h *C.quorumor_node) C.quorumor_status { return C.quorumor_release_lease(h, role, zone) })
}

// Keys returns the newest epoch, and which members hold its key.
func (n *Node) Keys() (Keys, error) {
	return get(n, new(arguments), toKeys, func(h *C.quorumor_node, out **C.quorumor_keys) C.quorumor_status {
		return C.quorumor_get_keys(h, out)
	})
}

// RotateKey gives the cluster a new key, and returns its epoch once every live member holds it. It needs the role
// keymaster. The default timeout is 1 minute.
func (n *Node) RotateKey(timeout time.Duration) (uint64, error) {
	return n.RotateKeyContext(context.Background(), timeout)
}

// RotateKeyContext is RotateKey with a context. After a cancellation the new key keeps spreading, and the older
// keys stay valid.
func (n *Node) RotateKeyContext(ctx context.Context, timeout time.Duration) (uint64, error) {
	var a arguments
	var epoch uint64
	wait := a.milliseconds(timeout, time.Minute)
	use := func(outcome *C.quorumor_outcome) { epoch = uint64(outcome.epoch) }
	err := n.await(ctx, &a, use, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_rotate_key(h, wait, nil, nil, operation)
	})
	return epoch, err
}

// Term returns this node's term, with its authority and root.
func (n *Node) Term() (Term, error) {
	return get(n, new(arguments), toTerm, func(h *C.quorumor_node, out **C.quorumor_term) C.quorumor_status {
		return C.quorumor_get_term(h, out)
	})
}

// Succeed begins a new term for the whole cluster, and returns when this node is in it. The order is the content of
// the file that `quorumor root sign` has written.
func (n *Node) Succeed(order []byte) error { return n.SucceedContext(context.Background(), order) }

// SucceedContext is Succeed with a context. The term may still begin after a cancellation.
func (n *Node) SucceedContext(ctx context.Context, order []byte) error {
	return n.await(ctx, new(arguments), nil, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_succeed(h, address(order), C.size_t(len(order)), nil, nil, operation)
	})
}
