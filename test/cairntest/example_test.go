package cairntest_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cairntest"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A test would call Start instead of New, and would not need to close the cluster.
func Example() {
	ctx := context.Background()
	c, err := cairntest.New(cairntest.Options{})
	must(err)
	defer c.Close()

	conn, err := pgx.Connect(ctx, c.URL())
	must(err)
	defer conn.Close(ctx)
	var greeting string
	must(conn.QueryRow(ctx, "SELECT 'hello from ' || current_database()").Scan(&greeting))
	fmt.Println(greeting)
	// Output: hello from postgres
}

// A commit survives the death of the node that acknowledged it.
func ExampleNode_Kill() {
	ctx := context.Background()
	c, err := cairntest.New(cairntest.Options{Nodes: 3})
	must(err)
	defer c.Close()

	conn, err := pgx.Connect(ctx, c.Node(2).URL())
	must(err)
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, "CREATE TABLE orders AS SELECT 'a kettle' AS item")
	must(err)

	c.Node(2).Kill()

	conn, err = pgx.Connect(ctx, c.URL())
	must(err)
	defer conn.Close(ctx)
	var item string
	must(conn.QueryRow(ctx, "SELECT item FROM orders").Scan(&item))
	fmt.Println(item)
	// Output: a kettle
}

// An application that runs a statement again after 40003 may apply it twice.
func ExampleCluster_FailNextCommit() {
	ctx := context.Background()
	c, err := cairntest.New(cairntest.Options{})
	must(err)
	defer c.Close()

	conn, err := pgx.Connect(ctx, c.URL())
	must(err)
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, "CREATE TABLE payments (cents int)")
	must(err)

	c.FailNextCommit(cairntest.SerializationFailure)
	c.FailNextCommit(cairntest.UnknownCommitted)
	for range 3 {
		_, err = conn.Exec(ctx, "INSERT INTO payments VALUES (500)")
		if e, ok := errors.AsType[*pgconn.PgError](err); ok {
			fmt.Println(e.Code)
		}
	}

	var payments int
	must(conn.QueryRow(ctx, "SELECT count(*) FROM payments").Scan(&payments))
	fmt.Println(payments, "payments")
	// Output:
	// 40001
	// 40003
	// 2 payments
}
