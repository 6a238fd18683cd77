package node

import (
	"fmt"
	"log/slog"
	"os"
	"sync"
)

// auditFile is the file of --audit-log. It can be reopened, so that a tool such as logrotate can rename it. It is safe
// for concurrent use, and reopen and close do nothing if it is nil.
type auditFile struct {
	path   string
	logger *slog.Logger

	mu      sync.Mutex // guards the fields below
	file    *os.File
	failing bool
}

// Write implements io.Writer. It reports the first of a series of failures in the node's log.
func (f *auditFile) Write(record []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.file.Write(record)
	if err != nil && !f.failing {
		f.logger.Error("audit records are being lost", "error", err)
	}
	f.failing = err != nil
	return n, err
}

func (f *auditFile) reopen() error {
	if f == nil {
		return nil
	}
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("--audit-log: %w", err)
	}
	f.replace(file)
	return nil
}

func (f *auditFile) close() {
	if f != nil {
		f.replace(nil)
	}
}

func (f *auditFile) replace(file *os.File) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.file != nil {
		_ = f.file.Close() // Writes are not buffered, and their errors have been reported.
	}
	f.file = file
}
