package pgwire

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/pgwire/identity"
)

func TestGuessesDoNotReachTheDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(Config{}, nil)
		callsOf200 := func(outcome error) int64 {
			var calls atomic.Int64
			var clients sync.WaitGroup
			for range 200 {
				clients.Go(func() {
					accepted, _ := s.throttled(t.Context(), hba.Client{User: "ann"}, func() error {
						calls.Add(1)
						time.Sleep(time.Millisecond)
						return outcome
					})
					if accepted != (outcome == nil) {
						t.Errorf("accepted is %t after %v", accepted, outcome)
					}
				})
			}
			clients.Wait()
			return calls.Load()
		}
		if callsOf200(identity.ErrUnavailable) != 200 || callsOf200(nil) != 200 {
			t.Error("an outage or a burst of valid logins was throttled")
		}
		calls := callsOf200(errors.New("wrong"))
		if calls > freeFailures+int64(maxLoginDelay/failureInterval)+maxPendingAttempts {
			t.Errorf("%d guesses were checked", calls)
		}
	})
}

// bearerMessages gives the token of each message, or "!" for an error. A bar stands for the separator.
var bearerMessages = map[string]string{
	"n,,|auth=Bearer a.b=||": "a.b=", "y,,|host=h|auth=bEARER  a||": "a", "n,,|auth=||": "", "n,,|auth=Basic a||": "",
	"": "!", "n,,||": "!", "n,,|auth=Bearer a|": "!", "n,,|auth=|auth=||": "!", "n,a=x,|auth=||": "!",
	"p=tls,,|auth=||": "!", "n,,|auth=\x00||": "!", "n,,|auth=||x": "!", "n,,|host=h||": "!",
}

func FuzzBearer(f *testing.F) {
	for message := range bearerMessages {
		f.Add(message)
	}
	f.Fuzz(func(t *testing.T, message string) {
		token, err := parseBearer(strings.ReplaceAll(message, "|", bearerSeparator))
		if !strings.Contains(message, token) || strings.ContainsAny(token, " \x00\x01") {
			t.Errorf("%q has the token %q", message, token)
		}
		if err != nil {
			token = "!"
		}
		if want, ok := bearerMessages[message]; ok && token != want {
			t.Errorf("%q: got %q, want %q", message, token, want)
		}
	})
}
