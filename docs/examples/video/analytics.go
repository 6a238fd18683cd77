package main

import (
	"context"
	"errors"
	"log"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

// idempotent retries after conflicts, lost connections and unknown outcomes. It suits only work that may commit twice.
var idempotent = retry.Options{
	Reconnect:  true,
	Idempotent: true,
	OnRetry:    func(a retry.Attempt) { log.Print("retrying after: ", a.Err) },
}

// Analytics stores and summarizes the events of video players. It is safe for concurrent use.
type Analytics struct{ pool *pgxpool.Pool }

// Event reports that a playback has advanced by some seconds. Its first three fields identify it.
type Event struct {
	Video    int64     `json:"video"`
	At       time.Time `json:"at"`
	Playback uuid.UUID `json:"playback"`
	Seconds  int       `json:"seconds"`
}

// Record stores events and adds them to their playbacks. It skips those that it has already stored.
func (a *Analytics) Record(ctx context.Context, events []Event) error {
	return a.exec(ctx, `
		WITH added AS (
			INSERT INTO video.events SELECT * FROM jsonb_populate_recordset(NULL::video.events, $1)
			ON CONFLICT DO NOTHING RETURNING *
		)
		INSERT INTO video.playbacks AS p SELECT playback, video, sum(seconds) FROM added GROUP BY playback, video
		ON CONFLICT (id) DO UPDATE SET seconds = p.seconds + excluded.seconds`, events)
}

// RotatePartitions creates tomorrow's partition and drops those that are more than a week old.
func (a *Analytics) RotatePartitions(ctx context.Context) error {
	return a.exec(ctx, `CALL video.rotate_partitions()`)
}

// Totals returns how often and how long a video has been watched. It reads a few rows, however popular the video is.
func (a *Analytics) Totals(ctx context.Context, video int64) (plays, seconds int64, err error) {
	err = retry.Statement(ctx, idempotent, func() error {
		return a.pool.QueryRow(ctx, `SELECT plays, seconds FROM video.totals WHERE video = $1`, video).
			Scan(&plays, &seconds)
	})
	if errors.Is(err, pgx.ErrNoRows) {
		return 0, 0, nil
	}
	return plays, seconds, err
}

// Minute holds the seconds that all viewers together have watched during one minute.
type Minute struct {
	Start   time.Time
	Seconds int64
}

// History returns the minutes of a recent period in which a video was watched.
func (a *Analytics) History(ctx context.Context, video int64, period time.Duration) (history []Minute, err error) {
	err = retry.Statement(ctx, idempotent, func() (err error) {
		rows, _ := a.pool.Query(ctx, `
			SELECT date_trunc('minute', at), sum(seconds) FROM video.events
			WHERE video = $1 AND at >= now() - $2::interval GROUP BY 1 ORDER BY 1`, video, period)
		history, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Minute]) // It also reports the error of Query.
		return err
	})
	return history, err
}

// exec runs an idempotent statement.
func (a *Analytics) exec(ctx context.Context, sql string, arguments ...any) error {
	return retry.Statement(ctx, idempotent, func() error {
		_, err := a.pool.Exec(ctx, sql, arguments...)
		return err
	})
}
