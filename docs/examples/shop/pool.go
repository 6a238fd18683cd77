package main

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Connect returns a pool that spreads its connections over all hosts in url. By itself, pgx would use the second host
// only while the first one is down.
func Connect(ctx context.Context, url string) (*pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	// Each address has two entries with sslmode=prefer, of which the one with TLS must stay first.
	c := config.ConnConfig
	all := append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
	var starts []int
	for i, entry := range all {
		if i == 0 || entry.Host != all[i-1].Host || entry.Port != all[i-1].Port {
			starts = append(starts, i)
		}
	}
	var connections atomic.Uint64
	config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
		start := starts[(connections.Add(1)-1)%uint64(len(starts))]
		order := slices.Concat(all[start:], all[:start])
		c.Host, c.Port, c.TLSConfig, c.Fallbacks = order[0].Host, order[0].Port, order[0].TLSConfig, order[1:]
		return nil
	}
	return pgxpool.NewWithConfig(ctx, config)
}
