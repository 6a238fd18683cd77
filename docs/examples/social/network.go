package main

import (
	"context"
	"errors"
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

// Network is a graph of users who follow each other. It is safe for concurrent use.
type Network struct{ pool *pgxpool.Pool }

// Candidate is a recommendation. Paths is the number of the user's followees who follow the candidate.
type Candidate struct{ User, Paths int64 }

// Follow adds an edge unless it exists. The graph is changed through its tables.
func (n *Network) Follow(ctx context.Context, follower, followee int64) error {
	return retry.Statement(ctx, idempotent, func() error {
		_, err := n.pool.Exec(ctx, `INSERT INTO social.follows VALUES ($1, $2) ON CONFLICT DO NOTHING`,
			follower, followee)
		return err
	})
}

// Recommend returns the best candidates among the people two steps away whom the user does not follow yet.
func (n *Network) Recommend(ctx context.Context, user int64, limit int) (candidates []Candidate, err error) {
	err = retry.Statement(ctx, idempotent, func() (err error) {
		rows, _ := n.pool.Query(ctx, `
			SELECT id, count(*) FROM GRAPH_TABLE (social.network
				MATCH (me IS person WHERE me.id = $1)-[IS follows]->(friend)-[IS follows]->(other)
				COLUMNS (other.id AS id))
			WHERE id <> $1 AND NOT EXISTS (SELECT FROM social.follows WHERE follower = $1 AND followee = id)
			GROUP BY id ORDER BY count(*) DESC, id LIMIT $2`, user, limit)
		candidates, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Candidate]) // It also reports the error of Query.
		return err
	})
	return candidates, err
}

// Distance returns the length of the shortest path between two users, if there is one of at most six edges.
func (n *Network) Distance(ctx context.Context, from, to int64) (hops int, found bool, err error) {
	err = retry.Statement(ctx, idempotent, func() error {
		return n.pool.QueryRow(ctx, `
			SELECT hops FROM GRAPH_TABLE (social.network
				MATCH p = ANY SHORTEST (a IS person WHERE a.id = $1)-[IS follows]->{1,6}(b IS person WHERE b.id = $2)
				COLUMNS (path_length(p) AS hops))`, from, to).Scan(&hops)
	})
	if errors.Is(err, pgx.ErrNoRows) {
		return 0, false, nil
	}
	return hops, err == nil, err
}
