package quorumor

// This file declares what a node reports, and converts it from the C structs.

// #include <quorumor/quorumor.h>
import "C"

import (
	"runtime"
	"sync"
	"time"
	"unsafe"
)

// Member is a member of the cluster as this node sees it.
type Member struct {
	Name, ID, Zone          string
	State                   string // alive, unconfirmed, suspect, unreachable, dead, left or evicted
	Path                    string // direct, punched, relayed, tcp or none; empty for this node
	Endpoints               []string
	Tags                    map[string]string
	Generation, Incarnation uint64
	Self                    bool
	Failed                  bool // stop using this member; this needs no quorum, so State may still be alive
	Superseded              bool // another member holds this name

	// The authority has signed Name, Zone and these roles. A member chooses its own Tags, so grant nothing by them.
	Roles  []string
	Checks map[string]bool // its own report of its health checks: true if one passes
}

// RoundTrip is the time for a datagram to go from one member to another and back.
type RoundTrip struct {
	Time     time.Duration
	Known    bool // false if there is no figure yet, or if one of the two members is gone
	Measured bool // by this node's own probes; otherwise it is estimated from network coordinates
}

// NearMember is a member with its distance.
type NearMember struct {
	Member
	RoundTrip RoundTrip
}

// Item is a *Notice, *Event, *Message, *Query, *Call, *State, *View, *LogEntry or *Overflow.
type Item interface{ isItem() }

// Notice reports a change or a problem.
type Notice struct {
	Time                                time.Time
	Kind                                string // alive, failed, recovered, left, joined, error, stopped, ...
	Member, ID, Reason, Endpoint, Cause string
	Accusers                            []string
	Type                                NoticeKind // Kind, for comparison with constants such as NoticeFailed
}

// Event is an event from any member, including this node.
type Event struct {
	Sent                 time.Time // by the sender's clock
	Name                 string
	Payload              []byte
	Member, ID           string // the sender
	Zone                 string // the only zone that gets it; empty: all
	OriginPool, Gateway  string // empty unless it comes from another cluster
	Generation, Sequence uint64
	Signers              []string // of an event that needed several
	MemberRoles          []string // from the sender's credential
	MemberZone           string   // likewise
}

// Message is a message to this node alone.
type Message struct{ Event }

// Query is a member's question. Reply from any goroutine. Only the first reply counts.
type Query struct {
	Event
	IsCall   bool      // it comes from Node.Call, and only to this node
	Deadline time.Time // of a call: when its caller stops waiting; otherwise zero
	item     *ownedItem
}

// Call is a call to this node, of any size. Always reply. Otherwise it counts against its caller's limits until about
// a second after the caller has given up.
type Call struct{ Query }

type ownedItem struct {
	mutex   sync.Mutex
	pointer *C.quorumor_item // nil after the reply
}

func (o *ownedItem) free() {
	C.quorumor_free(unsafe.Pointer(o.pointer))
	o.pointer = nil
}

// State is a member's state. As an Item it has only the keys that have changed, and nil for a deleted key.
type State struct {
	Member, ID string
	Values     map[string][]byte
}

// View is an agreed view, or some of its members. It is empty while this node has no view.
type View struct {
	Token   uint64 // the fencing token, which rises with every view
	Members []ViewMember
}

// ViewMember is a member of an agreed view.
type ViewMember struct {
	Name, ID, Zone string
	Roles          []string
	Self, Voter    bool
}

// LogEntry is a line of the node's log.
type LogEntry struct {
	Time                         time.Time
	Level, Kind, Member, Message string
}

// Overflow says that the program has received too slowly, and that items were dropped here. Read the members, the
// states and the view again. Events, messages and calls are never dropped here.
type Overflow struct{ Dropped uint64 }

// Answer is one member's reply to a query.
type Answer struct {
	Member, Pool      string
	Payload           []byte // nil: the member does not answer this query
	Failed, Truncated bool
}

// Answers is the result of a query.
type Answers struct {
	Answers []Answer
	Missing []string // the members that did not answer in time
}

// Quorum says whether this node can expect further views.
type Quorum struct {
	Enabled, InTouch                      bool
	Voters, VotersReachable, VotersNeeded int
	Reason                                string // why there is no view or no quorum
}

// Lease is the result of AskLease. No two honest members hold the lease for one Among at once.
type Lease struct {
	Held   bool
	Until  time.Duration // if Held: when it ends, on CLOCK_BOOTTIME; HoldsLease compares that with the clock
	Token  uint64        // send it with each write: a process can be paused between its check and its write
	Leader string        // the name of the member that leads
	Wait   time.Duration // above 0 if this node leads, but its predecessor's lease may last this long
	Reason string        // why the lease is not held
}

// Keys describes the cluster's keys. It never contains a key.
type Keys struct {
	Epoch, RetiredThrough uint64
	Alive, Holders        int // live members, and how many of them hold Epoch
	Laggards              []string
	Keymaster             bool
	RotationAllowedIn     time.Duration
}

// Term is the time in which one authority rules the cluster.
type Term struct {
	Number    int
	Authority string // its public key
	Root      string // the fingerprint of the root that this node obeys; empty: it has none
}

func (*Notice) isItem()   {}
func (*Event) isItem()    {}
func (*State) isItem()    {}
func (*View) isItem()     {}
func (*LogEntry) isItem() {}
func (*Overflow) isItem() {}

// Answer replies with at most 900 bytes, or 16 MiB to a call or if the asker accepts large answers.
func (q *Query) Answer(payload []byte) error { return q.reply(address(payload), len(payload), false) }

// Fail replies with a failure.
func (q *Query) Fail(payload []byte) error { return q.reply(address(payload), len(payload), true) }

// Decline says that this node does not answer queries of this name.
func (q *Query) Decline() error { return q.reply(nil, 0, false) }

func (q *Query) reply(payload unsafe.Pointer, size int, failed bool) error {
	q.item.mutex.Lock()
	defer q.item.mutex.Unlock()
	if q.item.pointer == nil {
		return nil
	}
	err := check(func() C.quorumor_status {
		return C.quorumor_reply(q.item.pointer, payload, C.size_t(size), C.bool(failed))
	})
	if err == nil {
		q.item.free()
	}
	return err
}

// skipIfWithdrawn ends a call that must no longer start. Requires: the program has not got the call.
func (q *Query) skipIfWithdrawn() bool {
	if !C.quorumor_skip_if_withdrawn(q.item.pointer) {
		return false
	}
	q.item.free()
	return true
}

// callIn returns nil unless the item is a call.
func callIn(item Item) *Query {
	if call, ok := item.(*Call); ok {
		return &call.Query
	}
	if query, ok := item.(*Query); ok && query.IsCall {
		return query
	}
	return nil
}

func convertAll[From, To any](items *From, count C.size_t, convert func(From) To) []To {
	out := make([]To, count)
	for i, item := range unsafe.Slice(items, count) {
		out[i] = convert(item)
	}
	return out
}

func toText(text *C.char) string { return C.GoString(text) }

func toTexts(texts *C.quorumor_texts) []string { return convertAll(texts.items, texts.count, toText) }

func toBytes(bytes *C.char, size C.size_t) []byte {
	if bytes == nil {
		return nil
	}
	return C.GoBytes(unsafe.Pointer(bytes), C.int(size))
}

func toMembers(members *C.quorumor_members) []Member {
	return convertAll(members.items, members.count, toMember)
}

func toMember(m *C.quorumor_member) Member {
	checks := map[string]bool{}
	for _, name := range toTexts(&m.checks_passing) {
		checks[name] = true
	}
	for _, name := range toTexts(&m.checks_failing) {
		checks[name] = false
	}
	tags := map[string]string{}
	for _, tag := range unsafe.Slice(m.tags.items, m.tags.count) {
		tags[toText(tag.key)] = toText(tag.value)
	}
	return Member{
		Name: toText(m.name), ID: toText(m.id), Zone: toText(m.zone), State: toText(m.state), Path: toText(m.path),
		Endpoints: toTexts(&m.endpoints), Tags: tags, Generation: uint64(m.generation),
		Incarnation: uint64(m.incarnation), Self: bool(m.self), Failed: bool(m.failed),
		Superseded: bool(m.superseded), Roles: toTexts(&m.roles), Checks: checks,
	}
}

func toRoundTrip(r *C.quorumor_round_trip) RoundTrip {
	return RoundTrip{time.Duration(r.time_us) * time.Microsecond, bool(r.known), bool(r.measured)}
}

func toNearMembers(members *C.quorumor_near_members) []NearMember {
	return convertAll(members.items, members.count, func(n *C.quorumor_near_member) NearMember {
		return NearMember{toMember(n.member), toRoundTrip(n.round_trip)}
	})
}

func toStats(stats *C.quorumor_stats) map[string]uint64 {
	out, values := map[string]uint64{}, unsafe.Slice(stats.values, stats.names.count)
	for i, name := range toTexts(&stats.names) {
		out[name] = uint64(values[i])
	}
	return out
}

func toEvent(e *C.quorumor_event) Event {
	return Event{
		Sent: time.UnixMilli(int64(e.sent_ms)), Name: toText(e.name), Payload: toBytes(e.payload, e.size),
		Member: toText(e.member), ID: toText(e.id), Zone: toText(e.zone), OriginPool: toText(e.origin_pool),
		Gateway: toText(e.gateway), Generation: uint64(e.generation), Sequence: uint64(e.sequence),
		Signers: toTexts(&e.signers), MemberRoles: toTexts(&e.member_roles), MemberZone: toText(e.member_zone),
	}
}

func toAnswers(answers *C.quorumor_answers) Answers {
	return Answers{convertAll(answers.items, answers.count, func(a *C.quorumor_answer) Answer {
		return Answer{toText(a.member), toText(a.pool), toBytes(a.payload, a.size), bool(a.failed), bool(a.truncated)}
	}), toTexts(&answers.missing)}
}

func toState(state *C.quorumor_state) State {
	values := map[string][]byte{}
	for _, pair := range unsafe.Slice(state.values.items, state.values.count) {
		values[toText(pair.key)] = toBytes(pair.value, pair.size)
	}
	return State{toText(state.member), toText(state.id), values}
}

func toStates(states *C.quorumor_states) []State {
	return convertAll(states.items, states.count, toState)
}

func toView(view *C.quorumor_view) View {
	return View{uint64(view.token), convertAll(view.items, view.count, func(m *C.quorumor_view_member) ViewMember {
		return ViewMember{toText(m.name), toText(m.id), toText(m.zone), toTexts(&m.roles), bool(m.self), bool(m.voter)}
	})}
}

func toQuorum(q *C.quorumor_quorum) Quorum {
	return Quorum{
		Enabled: bool(q.enabled), InTouch: bool(q.in_touch), Voters: int(q.voters),
		VotersReachable: int(q.voters_reachable), VotersNeeded: int(q.voters_needed), Reason: toText(q.reason),
	}
}

func toLease(l *C.quorumor_lease) Lease {
	return Lease{
		Held: bool(l.held), Until: time.Duration(l.until_ms) * time.Millisecond, Token: uint64(l.token),
		Leader: toText(l.leader), Wait: time.Duration(l.wait_ms) * time.Millisecond, Reason: toText(l.reason),
	}
}

func toKeys(k *C.quorumor_keys) Keys {
	return Keys{
		Epoch: uint64(k.epoch), RetiredThrough: uint64(k.retired_through), Alive: int(k.alive), Holders: int(k.holders),
		Laggards: toTexts(&k.laggards), Keymaster: bool(k.keymaster),
		RotationAllowedIn: time.Duration(k.rotation_allowed_in_ms) * time.Millisecond,
	}
}

func toTerm(t *C.quorumor_term) Term {
	return Term{Number: int(t.number), Authority: C.GoString(t.authority), Root: C.GoString(t.root)}
}

// toRequest converts a query or a call. The result keeps its item until the reply, or until the garbage collector finds
// it unused.
func toRequest(item *C.quorumor_item) Item {
	query := Query{Event: toEvent(item.event), IsCall: bool(item.event.is_call), item: &ownedItem{pointer: item}}
	if query.IsCall {
		query.Deadline = time.UnixMilli(int64(item.event.deadline_ms))
	}
	runtime.SetFinalizer(query.item, (*ownedItem).free)
	if item.kind == C.QUORUMOR_CALL {
		return &Call{query}
	}
	return &query
}

// toItem copies any other item.
func toItem(item *C.quorumor_item) Item {
	switch item.kind {
	case C.QUORUMOR_NOTICE:
		n := item.notice
		return &Notice{
			Time: time.UnixMilli(int64(n.time_ms)), Kind: toText(n.kind), Member: toText(n.member), ID: toText(n.id),
			Reason: toText(n.reason), Endpoint: toText(n.endpoint), Cause: toText(n.cause), Accusers: toTexts(&n.accusers),
			Type: NoticeKind(toText(n.kind)),
		}
	case C.QUORUMOR_EVENT:
		event := toEvent(item.event)
		return &event
	case C.QUORUMOR_MESSAGE:
		return &Message{toEvent(item.event)}
	case C.QUORUMOR_STATE:
		state := toState(item.state)
		return &state
	case C.QUORUMOR_VIEW:
		view := toView(item.view)
		return &view
	case C.QUORUMOR_LOG:
		l := item.log
		return &LogEntry{time.UnixMilli(int64(l.time_ms)), toText(l.level), toText(l.kind), toText(l.member), toText(l.message)}
	}
	return &Overflow{uint64(item.dropped)}
}
