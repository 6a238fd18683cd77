package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/pgwire/retry"
)

// message holds the fields of a changefeed's message that Follow needs.
type message struct {
	Op        string          `json:"op"`
	Timestamp string          `json:"timestamp"` // Timestamps sort as text.
	Key       json.RawMessage `json:"key"`
	After     Event           `json:"after"`
}

// Follow calls yield exactly once for each event that is recorded after a time, until yield returns false. The time has
// any form that AS OF SYSTEM TIME accepts.
//
// A changefeed may repeat messages, and has no order between rows. Follow therefore holds messages back until a
// resolved timestamp covers them, and after a failure resumes from that timestamp.
func (a *Analytics) Follow(ctx context.Context, since string, yield func(Event) bool) error {
	resolved := ""
	return retry.Statement(ctx, idempotent, func() error {
		// The query never ends, so it has a connection of its own, which is closed without reading the remaining rows.
		conn, err := pgx.ConnectConfig(ctx, a.pool.Config().ConnConfig)
		if err != nil {
			return err
		}
		queryCtx, cancel := context.WithCancel(ctx)
		rows, _ := conn.Query(queryCtx, `SELECT cairn.changes(tables => '{video.events}', since => $1)`,
			cmp.Or(resolved, since))
		defer func() { cancel(); rows.Close(); _ = conn.Close(ctx) }()

		pending := map[string]message{} // by key, which removes repeated messages
		for rows.Next() {
			var m message
			if err := rows.Scan(&m); err != nil {
				return err
			}
			switch {
			case m.Timestamp <= resolved:
			case m.Op == "insert":
				pending[string(m.Key)] = m
			case m.Op == "resolved":
				resolved = m.Timestamp
				for key, p := range pending {
					if p.Timestamp > resolved {
						continue
					}
					if delete(pending, key); !yield(p.After) {
						return nil
					}
				}
			}
		}
		return cmp.Or(rows.Err(), errors.New("the changefeed has ended"))
	})
}
