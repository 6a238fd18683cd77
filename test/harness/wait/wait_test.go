package wait

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

type recorder struct {
	*testing.T
	failure string
}

func (r *recorder) Fatalf(format string, arguments ...any) {
	r.failure = fmt.Sprintf(format, arguments...)
}

func TestOnlyAHangFails(t *testing.T) {
	for name, await := range map[string]func(Test, time.Time){
		"Until":   func(t Test, at time.Time) { Until(t, "the event", func() bool { return time.Now().After(at) }) },
		"Receive": func(t Test, at time.Time) { Receive(t, "the event", time.After(time.Until(at))) },
		"For": func(t Test, at time.Time) {
			For(t, func() error {
				if time.Now().Before(at) {
					return errors.New("the event is missing")
				}
				return nil
			})
		},
	} {
		for _, delay := range []time.Duration{0, Limit - time.Second, Limit + time.Second} {
			synctest.Test(t, func(t *testing.T) {
				r := &recorder{T: t}
				await(r, time.Now().Add(delay))
				if strings.Contains(r.failure, "the event") != (delay > Limit) {
					t.Errorf("%s with an event after %s reports %q", name, delay, r.failure)
				}
			})
		}
	}
}
