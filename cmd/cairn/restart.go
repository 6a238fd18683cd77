package main

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"syscall"
	"time"

	"github.com/cairndb/cairn/cmd/node"
)

// restartedVariable tells a process when it last restarted itself, and why.
const restartedVariable = "CAIRN_RESTARTED"

// minRestartInterval keeps a node from restarting for the same reason again and again.
const minRestartInterval = time.Minute

// restartIfAsked replaces the process with a new instance of itself if err is a *node.RestartError. The process keeps
// its ID, so a supervisor notices nothing. Otherwise, or if that fails, it returns the error to exit with.
func restartIfAsked(err error, logger *slog.Logger) error {
	if _, asked := errors.AsType[*node.RestartError](err); !asked {
		return err
	}
	var lastTime int64
	var lastReason string
	_, parseErr := fmt.Sscanf(os.Getenv(restartedVariable), "%d %q", &lastTime, &lastReason)
	if parseErr == nil && lastReason == err.Error() && time.Since(time.Unix(lastTime, 0)) < minRestartInterval {
		return fmt.Errorf("%w; a restart did not help", err)
	}
	logger.Warn("the node restarts", "reason", err)
	binary, execErr := os.Executable()
	if execErr == nil {
		execErr = os.Setenv(restartedVariable, fmt.Sprintf("%d %q", time.Now().Unix(), err.Error()))
	}
	if execErr == nil {
		execErr = syscall.Exec(binary, os.Args, os.Environ())
	}
	return fmt.Errorf("%w; start the node again, because it failed to restart itself: %w", err, execErr)
}
