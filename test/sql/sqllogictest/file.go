package sqllogictest

import (
	"context"
	"fmt"
	"os"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
)

var databases atomic.Int64

// RunFile runs a file in a new database on the server at dsn and drops the database afterwards.
func RunFile(ctx context.Context, dsn, name string, o Options) (Result, error) {
	file, err := os.Open(name)
	if err != nil {
		return Result{}, err
	}
	defer file.Close()

	config, err := pgconn.ParseConfig(dsn)
	if err != nil {
		return Result{}, err
	}
	admin, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return Result{}, err
	}
	defer admin.Close(ctx)
	database := fmt.Sprintf("slt_%d_%d", os.Getpid(), databases.Add(1))
	if _, err := admin.Exec(ctx, "CREATE DATABASE "+database).ReadAll(); err != nil {
		return Result{}, err
	}
	config.Database = database
	if o.Engine == "mysql" {
		config.RuntimeParams["dialect"] = o.Engine
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return Result{}, err
	}
	result, err := Run(ctx, postgresConn{conn}, file, o)
	conn.Close(ctx)
	if _, dropErr := admin.Exec(ctx, "DROP DATABASE "+database).ReadAll(); err == nil {
		err = dropErr
	}
	return result, err
}

type postgresConn struct{ *pgconn.PgConn }

func (c postgresConn) Query(ctx context.Context, statement string, row func([][]byte)) (columns []string, err error) {
	results := c.Exec(ctx, statement)
	for results.NextResult() {
		reader := results.ResultReader()
		columns = columns[:0]
		for _, f := range reader.FieldDescriptions() {
			columns = append(columns, f.Name)
		}
		for reader.NextRow() {
			row(reader.Values())
		}
	}
	return columns, results.Close()
}
