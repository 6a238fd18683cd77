package audit

import (
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
)

// fullDisk takes only room more bytes.
type fullDisk struct {
	io.Closer
	written string
	room    int
}

func (d *fullDisk) Write(b []byte) (n int, err error) {
	n = min(len(b), d.room)
	d.written, d.room = d.written+string(b[:n]), d.room-n
	if n < len(b) {
		err = syscall.ENOSPC
	}
	return n, err
}

func TestFullDisk(t *testing.T) {
	var fallback strings.Builder
	l, err := ToFile(filepath.Join(t.TempDir(), "log"), slog.New(slog.NewTextHandler(&fallback, nil)))
	if err != nil {
		t.Fatal(err)
	}
	disk := &fullDisk{room: 10}
	l.file.replace(disk)
	for _, user := range []string{"first", "second"} {
		err := l.Record(Login, "user", user)
		if pgerror.Code(err) != pgerror.IOError || !strings.Contains(fallback.String(), user) {
			t.Errorf("got %v, and logged %q", err, &fallback)
		}
	}
	disk.room = 1000
	err = l.Record(Login, "user", "third")
	_, last, _ := strings.Cut(disk.written, "\n")
	if err != nil || !json.Valid([]byte(last)) || l.Failures() != 2 {
		t.Errorf("got %v after %d failures, and wrote %q", err, l.Failures(), disk.written)
	}
}

func TestLevelHidesNothing(t *testing.T) {
	var out strings.Builder
	l := ToLogger(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelError})), false)
	err := errors.Join(l.Record(Login), l.Record(Access))
	if err != nil || strings.Contains(out.String(), "login") || !strings.Contains(out.String(), "access") {
		t.Errorf("got %v, and logged %q", err, &out)
	}
}
