package quorumor

// This file declares the kinds of errors.

import (
	"context"
	"errors"
)

// ErrorCode is the kind of an error, under its name in the HTTP API. Later releases may add codes.
type ErrorCode string

// The header quorumor/error_code.h explains each code.
const (
	CodeFailed      ErrorCode = "failed"
	CodeInvalid     ErrorCode = "invalid"
	CodeNotFound    ErrorCode = "not_found"
	CodeNotJoined   ErrorCode = "not_joined"
	CodeClosed      ErrorCode = "closed"
	CodeRevoked     ErrorCode = "revoked"
	CodeRefused     ErrorCode = "refused"
	CodeUnsupported ErrorCode = "unsupported"
	CodeBusy        ErrorCode = "busy"
	CodeUnavailable ErrorCode = "unavailable"
	CodeTimedOut    ErrorCode = "timed_out"
	CodeInterrupted ErrorCode = "interrupted"
	CodeDisk        ErrorCode = "disk"
	CodeCancelled   ErrorCode = "cancelled"
)

// CodeOf returns the code of an error of this package, also if it is wrapped. For nil, the code is empty.
func CodeOf(err error) ErrorCode {
	var failed *failure
	switch {
	case err == nil:
		return ""
	case errors.As(err, &failed):
		return failed.code
	case errors.Is(err, ErrClosed):
		return CodeClosed
	case errors.Is(err, context.Canceled):
		return CodeCancelled
	case errors.Is(err, context.DeadlineExceeded):
		return CodeTimedOut
	}
	return CodeFailed
}
