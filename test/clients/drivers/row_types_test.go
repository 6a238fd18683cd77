//go:build integration

package drivers

import (
	"context"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
)

// TestPgxRowTypes checks that pgx can load composite types and row types from the catalogs, and can send and receive
// their values in the binary format.
func TestPgxRowTypes(t *testing.T) {
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, `CREATE DOMAIN positive AS int CHECK (VALUE > 0);
		CREATE TYPE spot AS (x positive, y int);
		CREATE TABLE shop (gone int, name text, place spot);
		ALTER TABLE shop DROP gone;
		CREATE TABLE chain (shops shop[])`); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"positive", "spot", "shop", "_shop"} {
		loaded, err := conn.LoadType(ctx, name)
		if err != nil {
			t.Fatalf("loading %s: %v", name, err)
		}
		conn.TypeMap().RegisterType(loaded)
	}

	type spot struct{ X, Y int32 }
	type shop struct {
		Name  string
		Place *spot
	}
	want := []shop{{"corner", &spot{1, -2}}, {"online", nil}}
	var got []shop
	if err := conn.QueryRow(ctx, "INSERT INTO chain VALUES ($1) RETURNING shops", want).Scan(&got); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the array of rows is %v, want %v", got, want)
	}
	var row shop
	const insert = "INSERT INTO shop SELECT ($1::shop).* RETURNING shop"
	if err := conn.QueryRow(ctx, insert, want[0]).Scan(&row); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(row, want[0]) {
		t.Errorf("the whole row is %v, want %v", row, want[0])
	}
}
