package quorumor

// This file passes arguments and errors between Go and C.

// #cgo pkg-config: quorumor-c
// #include <stdlib.h>
// #include <quorumor/quorumor.h>
import "C"

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"time"
	"unsafe"
)

// Every error of this package matches one of these with errors.Is, or is the error of a context. Its text is one line
// that says what to do.
var (
	ErrInvalid = errors.New("quorumor: invalid argument") // an argument or an option can never work
	ErrFailed  = errors.New("quorumor: operation failed")
	ErrTimeout = errors.New("quorumor: timed out") // only from Node.Leave
	ErrClosed  = errors.New("quorumor: node is closed")
)

var errCancelled = errors.New("quorumor: cancelled") // the context's error replaces it

type failure struct {
	kind error
	code ErrorCode
	text string
}

func (f *failure) Error() string { return "quorumor: " + f.text }
func (f *failure) Unwrap() error { return f.kind }

// Version returns the version of the C library.
func Version() string { return C.GoString(C.quorumor_version()) }

// check runs one C function. The library keeps the text of an error for each thread, so the goroutine must not move.
func check(call func() C.quorumor_status) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if status := call(); status != C.QUORUMOR_OK {
		return toFailure(status, C.quorumor_last_error_code(), C.quorumor_last_error())
	}
	return nil
}

func toFailure(status C.quorumor_status, code C.quorumor_error_code, text *C.char) error {
	kind := ErrFailed
	switch status {
	case C.QUORUMOR_INVALID:
		kind = ErrInvalid
	case C.QUORUMOR_TIMEOUT:
		kind = ErrTimeout
	case C.QUORUMOR_CLOSED:
		kind = ErrClosed
	case C.QUORUMOR_CANCELLED:
		kind = errCancelled
	}
	return &failure{kind, ErrorCode(C.GoString(C.quorumor_error_code_name(code))), C.GoString(text)}
}

// checkContext runs a C function that has no non-blocking form, and ends the wait when ctx is done. The call itself returns, so no
// goroutine or thread stays behind.
func checkContext(ctx context.Context, call func() C.quorumor_status) error {
	if ctx.Done() == nil {
		return check(call)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	runtime.LockOSThread() // a scope belongs to its thread
	defer runtime.UnlockOSThread()
	var scope *C.quorumor_scope
	if err := check(func() C.quorumor_status { return C.quorumor_scope_begin(&scope) }); err != nil {
		return err
	}
	returned := make(chan struct{})
	go func() {
		select {
		case <-ctx.Done():
			C.quorumor_scope_cancel(scope)
			<-returned
		case <-returned:
		}
	}()
	defer func() {
		returned <- struct{}{} // the goroutine no longer uses the scope
		C.quorumor_scope_end(scope)
	}()
	if err := check(call); !errors.Is(err, errCancelled) {
		return err
	}
	return ctx.Err()
}

// arguments holds the C copies of a call's arguments, and the first error in converting them.
type arguments struct {
	blocks []unsafe.Pointer
	err    error
}

// check runs the C function unless an earlier step has failed.
func (a *arguments) check(call func() C.quorumor_status) {
	if a.err == nil {
		a.err = check(call)
	}
}

// finish frees the copies and returns the first error.
func (a *arguments) finish() error {
	for _, block := range a.blocks {
		C.free(block)
	}
	a.blocks = nil
	return a.err
}

func (a *arguments) refuse(format string, values ...any) {
	if a.err == nil {
		a.err = &failure{ErrInvalid, CodeInvalid, fmt.Sprintf(format, values...)}
	}
}

func (a *arguments) data(text string) *C.char {
	copied := C.CString(text)
	a.blocks = append(a.blocks, unsafe.Pointer(copied))
	return copied
}

func (a *arguments) text(text string) *C.char {
	if strings.ContainsRune(text, 0) {
		a.refuse("%.64q contains a NUL character; remove it", text)
	}
	return a.data(text)
}

func (a *arguments) optionalText(text string) *C.char {
	if text == "" {
		return nil
	}
	return a.text(text)
}

// milliseconds converts a duration. Zero stands for the fallback.
func (a *arguments) milliseconds(duration, fallback time.Duration) C.uint32_t {
	if duration == 0 {
		duration = fallback
	}
	if duration < 0 || duration > time.Hour {
		a.refuse("%v is out of range; give 1ms to 1h", duration)
	}
	return C.uint32_t((duration + time.Millisecond - 1) / time.Millisecond)
}

func (a *arguments) count(number int) C.size_t {
	if number < 0 {
		a.refuse("%d is negative; give 0 or more", number)
	}
	return C.size_t(number)
}

func (a *arguments) pair(key, value string) C.quorumor_pair {
	return C.quorumor_pair{key: a.text(key), value: a.data(value), size: C.size_t(len(value))}
}

// array copies values to C memory, because a struct that is passed to C must not point to Go memory.
func array[T any](a *arguments, values []T) (*T, C.size_t) {
	if len(values) == 0 {
		return nil, 0
	}
	block := C.malloc(C.size_t(len(values)) * C.size_t(unsafe.Sizeof(values[0])))
	a.blocks = append(a.blocks, block)
	size := len(values) * int(unsafe.Sizeof(values[0]))
	// As bytes, because a typed copy would show the uninitialised pointers to the garbage collector.
	copy(unsafe.Slice((*byte)(block), size), unsafe.Slice((*byte)(unsafe.Pointer(&values[0])), size))
	return (*T)(block), C.size_t(len(values))
}

// address is never nil, because C gives NULL a meaning of its own. It points to a copy, because cgo refuses a slice that
// is part of an object with pointers.
func address(payload []byte) unsafe.Pointer {
	copied := make([]byte, len(payload)+1)
	copy(copied, payload)
	return unsafe.Pointer(&copied[0])
}
