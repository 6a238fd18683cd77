package console

import (
	"crypto/rand"
	"crypto/sha256"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/pgwire"
)

const (
	// sessionIdleTime is short because a closed page may have left a transaction open. An open page is never idle.
	sessionIdleTime = 10 * time.Minute
	sessionLifetime = 12 * time.Hour
	// maxSessionsPerRole is the number of sessions beyond which a login ends the role's least recently used one.
	maxSessionsPerRole = 16
)

// session is the login of one browser tab.
type session struct {
	user, database string
	terms          pgwire.LoginTerms
	tokenExpiry    atomic.Pointer[time.Time] // nil unless the login used the token of an identity provider
	// The shell has its own connection, so that its transactions, settings and waits do not affect the other pages.
	panels, shell *connection

	began, used time.Time   // guarded by sessions.mu
	expiry      *time.Timer // guarded by sessions.mu
}

// timeLeft returns how long the session lasts without a further request. The caller holds sessions.mu.
func (s *session) timeLeft() time.Duration {
	left, expiry := min(sessionIdleTime, sessionLifetime-time.Since(s.began)), s.tokenExpiry.Load()
	if expiry != nil {
		left = min(left, time.Until(*expiry))
	}
	return left
}

func (s *session) describe(*http.Request) (any, error) {
	return map[string]string{"user": s.user, "database": s.database}, nil
}

// tokenHash identifies a session. Looking up a hash takes no time that depends on a valid token.
type tokenHash [sha256.Size]byte

func tokenOf(r *http.Request) tokenHash {
	return sha256.Sum256([]byte(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")))
}

// sessions holds a node's sessions. It is safe for concurrent use.
type sessions struct {
	mu      sync.Mutex
	byToken map[tokenHash]*session // guarded by mu
	closed  bool                   // guarded by mu
	closing sync.WaitGroup
}

// add takes ownership of a session and returns its token.
func (all *sessions) add(s *session) string {
	token := rand.Text()
	hash := tokenHash(sha256.Sum256([]byte(token)))
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.closed {
		s.panels.close()
		s.shell.close()
		return token
	}
	s.began, s.used = time.Now(), time.Now()
	s.expiry = time.AfterFunc(s.timeLeft(), func() { all.end(hash) })
	all.byToken[hash] = s
	count, oldest := 0, hash
	for h, other := range all.byToken {
		if other.user == s.user {
			count++
			if other.used.Before(all.byToken[oldest].used) {
				oldest = h
			}
		}
	}
	if count > maxSessionsPerRole {
		all.endLocked(oldest)
	}
	return token
}

// use returns a session and postpones its expiry, or returns nil.
func (all *sessions) use(hash tokenHash) *session {
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.byToken[hash]
	if s == nil || s.timeLeft() <= 0 {
		all.endLocked(hash)
		return nil
	}
	s.used = time.Now()
	s.expiry.Reset(s.timeLeft())
	return s
}

// end ends a session if it exists. Its statements are canceled and its transaction is rolled back in the background.
func (all *sessions) end(hash tokenHash) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.endLocked(hash)
}

func (all *sessions) endLocked(hash tokenHash) {
	if s := all.byToken[hash]; s != nil {
		delete(all.byToken, hash)
		s.expiry.Stop()
		all.closing.Go(s.panels.close)
		all.closing.Go(s.shell.close)
	}
}

func (all *sessions) close() {
	all.mu.Lock()
	all.closed = true
	for hash := range all.byToken {
		all.endLocked(hash)
	}
	all.mu.Unlock()
	all.closing.Wait()
}
