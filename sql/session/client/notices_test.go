package client

import (
	"errors"
	"slices"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// noticeLog records the severity and the context of each notice.
type noticeLog struct {
	Silent
	lines []string
}

func (l *noticeLog) Notice(severity string, e *pgerror.Error) {
	l.lines = append(l.lines, severity+":"+e.Where)
}

type frame string

func (f frame) Context() string { return string(f) }

func TestNoticeLevels(t *testing.T) {
	for level, want := range map[string][]string{
		"debug1": {"DEBUG:", "LOG:", "INFO:", "NOTICE:", "WARNING:"},
		"notice": {"INFO:", "NOTICE:", "WARNING:"},
		"error":  {"INFO:"},
	} {
		log := &noticeLog{}
		notices := Notices{Client: log, MinLevel: slices.Index(settings.MessageLevels, level)}
		for _, severity := range []string{"DEBUG", "LOG", "INFO", "NOTICE", "WARNING"} {
			notices.Send(severity, pgerror.New(pgerror.Warning, "message"))
		}
		if !slices.Equal(log.lines, want) {
			t.Errorf("at the level %s got %q, want %q", level, log.lines, want)
		}
	}
}

func TestNoticeContext(t *testing.T) {
	log, e := &noticeLog{}, pgerror.New(pgerror.Warning, "message")
	notices := Notices{Client: log}
	outer := notices.PushFrame(nil)
	notices.PushFrame(frame(""))
	notices.PushFrame(frame("inner"))
	notices.Send("NOTICE", e)
	notices.SetFrame(outer, frame("outer"))
	notices.Send("NOTICE", e)
	notices.PopFrame()
	notices.Send("NOTICE", e)
	if want := []string{"NOTICE:inner", "NOTICE:inner\nouter", "NOTICE:outer"}; !slices.Equal(log.lines, want) {
		t.Errorf("got %q, want %q", log.lines, want)
	}
}

func TestTraceKeepsInnermostContextAndCause(t *testing.T) {
	notices := Notices{Types: &types.Context{Ctx: t.Context()}}
	notices.PushFrame(frame("outer"))
	notices.PushFrame(frame("inner"))
	conflict := &kvpb.WriteTooOldError{}
	err := notices.Trace(conflict)
	notices.PopFrame()
	err = notices.Trace(err)
	if where := Error(err).Where; where != "inner\nouter" {
		t.Errorf("the context is %q", where)
	}
	if !errors.Is(err, conflict) {
		t.Errorf("%v has lost its cause", err)
	}
}
