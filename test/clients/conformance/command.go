package conformance

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/harness/child"
	"github.com/cairndb/cairn/test/harness/wait"
)

// Python is Debian's interpreter, which finds the modules of Debian's packages. Another one may come first in PATH.
const Python = "/usr/bin/python3"

// Command is a program that runs against a server.
type Command struct {
	Dir       string
	Arguments []string // the program and its arguments
	// Environment holds variables in the form name=value. They override those of Server.Environment.
	Environment []string
	// Timeout is the time after which the command counts as hung. The default is 30 minutes.
	Timeout time.Duration
}

// Run runs a command with the server's environment, and copies its output to the server's log. It returns the standard
// output and standard error together, and whether the exit status was zero. It fails the test if the command cannot
// start or hangs. Several commands may run at once.
//
// It uses real time to detect a hang of a whole suite, which takes longer than wait.Limit.
func (s *Server) Run(t *testing.T, c Command) (output string, succeeded bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(c.Timeout, 30*time.Minute))
	defer cancel()
	var buffer bytes.Buffer
	command := s.prepare(ctx, c)
	command.Stdout = io.MultiWriter(&buffer, s.openLog(t, c))
	command.Stderr = command.Stdout
	err := command.Run()
	if ctx.Err() != nil {
		t.Fatalf("%q did not finish; see %s", c.Arguments, s.log)
	}
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		check(t, err)
	}
	return buffer.String(), err == nil
}

// startDaemon starts a command that runs until the test ends, and waits until it listens on a port.
func (s *Server) startDaemon(t *testing.T, port int, c Command) {
	command := s.prepare(t.Context(), c)
	command.Stdout = s.openLog(t, c)
	command.Stderr = command.Stdout
	check(t, command.Start())
	exited := make(chan struct{})
	go func() { command.Wait(); close(exited) }()
	t.Cleanup(func() { <-exited })
	wait.For(t, func() error {
		select {
		case <-exited:
			t.Fatalf("%q has exited; see %s", c.Arguments, s.log)
		default:
		}
		conn, err := net.Dial("tcp", net.JoinHostPort(Host, strconv.Itoa(port)))
		if err != nil {
			return fmt.Errorf("%q does not listen; see %s", c.Arguments, s.log)
		}
		return conn.Close()
	})
}

// prepare returns a command that is killed together with its children when ctx ends.
func (s *Server) prepare(ctx context.Context, c Command) *exec.Cmd {
	command := exec.CommandContext(ctx, c.Arguments[0], c.Arguments[1:]...)
	command.Dir = c.Dir
	command.Env = slices.Concat(command.Environ(), []string{"LC_ALL=C.UTF-8", "TZ=UTC"}, s.Environment(), c.Environment)
	command.SysProcAttr = child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{Setpgid: true})
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) }
	command.WaitDelay = 10 * time.Second
	return command
}

// openLog opens the server's log for the output of a command. The file is closed when the test ends.
func (s *Server) openLog(t *testing.T, c Command) *os.File {
	log, err := os.OpenFile(s.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	check(t, err)
	t.Cleanup(func() { log.Close() })
	fmt.Fprintln(log, "$", strings.Join(c.Arguments, " "))
	return log
}
