package main

import (
	"context"
	"log"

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

// Position is a longitude and a latitude in degrees.
type Position struct{ Longitude, Latitude float64 }

// Found is a place and its distance.
type Found struct{ ID, Meters int64 }

// Places finds places by their positions. It is safe for concurrent use.
type Places struct{ pool *pgxpool.Pool }

// Move sets the position of a place.
func (p *Places) Move(ctx context.Context, id int, to Position) error {
	return retry.Statement(ctx, idempotent, func() error {
		_, err := p.pool.Exec(ctx, `UPDATE places.places SET location = ST_Point($2, $3) WHERE id = $1`,
			id, to.Longitude, to.Latitude)
		return err
	})
}

// Nearest returns the five places of a kind that are nearest to a position, in order.
func (p *Places) Nearest(ctx context.Context, kind string, from Position) (found []Found, err error) {
	err = retry.Statement(ctx, idempotent, func() error {
		rows, _ := p.pool.Query(ctx, `
			SELECT id, (location <-> ST_Point($2, $3)::geography)::bigint FROM places.places WHERE kind = $1
			ORDER BY location <-> ST_Point($2, $3)::geography LIMIT 5`, kind, from.Longitude, from.Latitude)
		found, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Found])
		return err
	})
	return found, err
}
