package raftstore

import (
	"context"
	"fmt"
	"log/slog"
)

// raftLogger logs Raft's informational messages and warnings at the debug level. Raft's fatal errors are broken
// invariants, so they panic.
type raftLogger struct{ logger *slog.Logger }

func (l raftLogger) Debug(v ...any)                   { l.debug(v) }
func (l raftLogger) Debugf(format string, v ...any)   { l.debugf(format, v) }
func (l raftLogger) Info(v ...any)                    { l.debug(v) }
func (l raftLogger) Infof(format string, v ...any)    { l.debugf(format, v) }
func (l raftLogger) Warning(v ...any)                 { l.debug(v) }
func (l raftLogger) Warningf(format string, v ...any) { l.debugf(format, v) }
func (l raftLogger) Error(v ...any)                   { l.logger.Error(fmt.Sprint(v...)) }
func (l raftLogger) Errorf(format string, v ...any)   { l.logger.Error(fmt.Sprintf(format, v...)) }
func (l raftLogger) Fatal(v ...any)                   { panic(fmt.Sprint(v...)) }
func (l raftLogger) Fatalf(format string, v ...any)   { panic(fmt.Sprintf(format, v...)) }
func (l raftLogger) Panic(v ...any)                   { panic(fmt.Sprint(v...)) }
func (l raftLogger) Panicf(format string, v ...any)   { panic(fmt.Sprintf(format, v...)) }

// debug skips the formatting if debug logging is off, because a store has very many replicas.
func (l raftLogger) debug(v []any) {
	if l.logger.Enabled(context.Background(), slog.LevelDebug) {
		l.logger.Debug(fmt.Sprint(v...))
	}
}

func (l raftLogger) debugf(format string, v []any) {
	if l.logger.Enabled(context.Background(), slog.LevelDebug) {
		l.logger.Debug(fmt.Sprintf(format, v...))
	}
}
