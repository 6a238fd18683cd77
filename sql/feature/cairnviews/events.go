package cairnviews

import (
	"context"

	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/system/systemtable"
)

func init() {
	feature.View{Name: "events", Rows: eventRows, Columns: `occurred timestamptz, category text, kind text,
		node int4, reporter int4, username text, message text`}.Register()
}

func eventRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	if s.Node().Topology == nil {
		return nil
	}
	all, err := s.Node().Topology.Events(ctx)
	for i := 0; err == nil && i < len(all); i++ {
		e, text := &all[i], systemtable.TextOrNull
		err = emit(s.Node().ShowTime(e.Time), text(string(e.Category)), text(e.Kind),
			systemtable.IDOrNull(e.Node), systemtable.IDOrNull(e.Reporter), text(e.User), text(e.Message))
	}
	return err
}
