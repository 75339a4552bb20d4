package quorumor

// #include <quorumor/quorumor.h>
import "C"

import (
	"context"
	"errors"
	"time"
)

// CallStatus says how a call has ended without an answer.
type CallStatus string

// The names are those of the HTTP API.
const (
	CallFailed     CallStatus = "failed"       // the member's handler has failed
	CallRefused    CallStatus = "refused"      // an allow rule of the member forbids the call
	CallNoHandler  CallStatus = "no_handler"   // nothing at the member takes a call of this name and size
	CallNotSent    CallStatus = "not_sent"     // the call has not run, so it is safe to repeat
	CallMayHaveRun CallStatus = "may_have_run" // a timeout, a cancellation or a closed connection came after it was sent
)

// CallError is the error of a call. It wraps its cause, so errors.Is and CodeOf work as for other errors.
type CallError struct {
	Status  CallStatus
	Payload []byte // what a failed handler said
	Err     error
}

func (e *CallError) Error() string { return e.Err.Error() }
func (e *CallError) Unwrap() error { return e.Err }

// Call asks one member, given by its name or id, and returns its answer. Request and answer have at most 16 MiB. A call
// runs at most once. Every error is a *CallError. The default timeout is 10 seconds.
func (n *Node) Call(member, name string, payload []byte, timeout time.Duration) ([]byte, error) {
	return n.CallContext(context.Background(), member, name, payload, timeout)
}

// CallContext is Call with a context. After a cancellation, the *CallError wraps the context's error. The member
// gets the context's deadline if that comes before the timeout.
func (n *Node) CallContext(ctx context.Context, member, name string, payload []byte, timeout time.Duration) ([]byte, error) {
	var a arguments
	var answer []byte
	var unanswered error
	to, text, wait := a.text(member), a.text(name), a.milliseconds(timeout, 10*time.Second)
	deadline, hasDeadline := ctx.Deadline()
	left := time.Until(deadline)
	endsWithContext := hasDeadline && left < time.Duration(wait)*time.Millisecond
	if endsWithContext {
		wait = 1
		if left > 0 {
			wait = a.milliseconds(left, 0)
		}
	}
	use := func(outcome *C.quorumor_outcome) {
		answer, unanswered = toCallAnswer(ctx, outcome.call, endsWithContext && !time.Now().Before(deadline))
	}
	err := n.await(ctx, &a, use, func(h *C.quorumor_node, operation *C.uint64_t) C.quorumor_status {
		return C.quorumor_begin_call(h, to, text, address(payload), C.size_t(len(payload)), wait, nil, nil, operation)
	})
	if err == nil {
		return answer, unanswered
	}
	if hasBegun := a.err == nil; hasBegun && !errors.Is(err, ErrInvalid) {
		return nil, &CallError{Status: CallMayHaveRun, Err: err}
	}
	return nil, &CallError{Status: CallNotSent, Err: err}
}

func toCallAnswer(ctx context.Context, result *C.quorumor_call_result, isPastDeadline bool) ([]byte, error) {
	payload := toBytes(result.payload, result.size)
	if result.status == C.QUORUMOR_CALL_ANSWERED {
		return payload, nil
	}
	cause := toFailure(C.QUORUMOR_FAILED, result.code, result.reason)
	if result.code == C.QUORUMOR_ERROR_CLOSED {
		cause = toFailure(C.QUORUMOR_CLOSED, result.code, result.reason)
	} else if result.code == C.QUORUMOR_ERROR_CANCELLED && ctx.Err() != nil {
		cause = ctx.Err()
	} else if isPastDeadline && (result.code == C.QUORUMOR_ERROR_TIMED_OUT || result.code == C.QUORUMOR_ERROR_BUSY) {
		// The member's report that it has dropped the expired call can arrive before this node's own timeout.
		cause = context.DeadlineExceeded
	}
	return nil, &CallError{CallStatus(toText(result.status_name)), payload, cause}
}
