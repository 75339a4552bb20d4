package quorumor

// This file waits for operations. One goroutine for each node takes all outcomes from C, so a caller waits on a channel
// and holds no thread.

// #include <quorumor/quorumor.h>
import "C"

import (
	"context"
	"errors"
	"sync"
	"time"
	"unsafe"
)

// outcomes passes each outcome to the goroutine that waits for it.
type outcomes struct {
	mutex    sync.Mutex
	channels map[C.uint64_t]chan *C.quorumor_outcome
	ended    chan struct{} // closed after the node's last outcome
}

// meet is called twice for each operation, by its caller and by collect, in either order. Both get the same channel.
func (o *outcomes) meet(operation C.uint64_t) chan *C.quorumor_outcome {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	channel, found := o.channels[operation]
	if found {
		delete(o.channels, operation)
	} else {
		channel = make(chan *C.quorumor_outcome, 1)
		o.channels[operation] = channel
	}
	return channel
}

// collect starts the goroutine that takes a node's outcomes. The handle must live until `ended` is closed.
func collect(handle *C.quorumor_node) *outcomes {
	o := &outcomes{channels: map[C.uint64_t]chan *C.quorumor_outcome{}, ended: make(chan struct{})}
	go func() {
		defer close(o.ended)
		var outcome *C.quorumor_outcome
		for C.quorumor_next_outcome(handle, 0, -1, &outcome) == C.QUORUMOR_OK {
			o.meet(outcome.operation) <- outcome
		}
	}()
	return o
}

// A cancelled operation's outcome comes with the next turn of the node's thread, but a stalled disk can block that.
const cancelWait = 250 * time.Millisecond

// await begins an operation and waits for its outcome. It cancels the operation when ctx is done. After a success, it
// passes the outcome to use, which may be nil.
func (n *Node) await(ctx context.Context, a *arguments, use func(*C.quorumor_outcome),
	begin func(*C.quorumor_node, *C.uint64_t) C.quorumor_status) error {
	if a.err == nil {
		a.err = ctx.Err()
	}
	var operation C.uint64_t
	if err := n.callBriefly(a, func(h *C.quorumor_node) C.quorumor_status { return begin(h, &operation) }); err != nil {
		return err
	}
	var outcome *C.quorumor_outcome
	arrives := n.outcomes.meet(operation)
	select {
	case outcome = <-arrives:
	case <-ctx.Done():
		if outcome = n.cancel(operation, arrives); outcome == nil {
			return ctx.Err()
		}
	}
	defer C.quorumor_free(unsafe.Pointer(outcome))
	if outcome.status != C.QUORUMOR_OK {
		err := toFailure(outcome.status, outcome.code, outcome.error)
		if errors.Is(err, errCancelled) && ctx.Err() != nil {
			return ctx.Err()
		}
		return err
	}
	if use != nil {
		use(outcome)
	}
	return nil
}

// cancel returns the operation's outcome, or nil if that does not arrive soon.
func (n *Node) cancel(operation C.uint64_t, arrives <-chan *C.quorumor_outcome) *C.quorumor_outcome {
	// This fails only if the node is closed, which also ends the operation.
	_ = n.callBriefly(new(arguments), func(h *C.quorumor_node) C.quorumor_status {
		C.quorumor_cancel(h, operation)
		return C.QUORUMOR_OK
	})
	select {
	case outcome := <-arrives:
		return outcome
	case <-time.After(cancelWait):
		go func() {
			late := <-arrives
			C.quorumor_free(unsafe.Pointer(late))
		}()
		return nil
	}
}

// Go starts a thread for each goroutine that is delayed in C, so a burst of operations enters C a few at a time.
const briefCallsMax = 8

// callBriefly is call for a function that does not wait.
func (n *Node) callBriefly(a *arguments, function func(*C.quorumor_node) C.quorumor_status) error {
	n.briefCalls <- struct{}{}
	defer func() { <-n.briefCalls }()
	return n.call(a, function)
}
