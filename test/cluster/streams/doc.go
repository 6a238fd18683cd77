// Package streams tests changefeeds and outbound logical replication with real processes: Cairn, PostgreSQL as a
// subscriber, pg_recvlogical, and a Kafka broker whose topics kcat reads. "make bench NAME=streams" runs its benchmark.
package streams
