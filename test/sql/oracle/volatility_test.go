//go:build integration

package oracle_test

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/types"
	_ "github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// TestVolatility compares the volatility of every built-in function, operator and cast with PostgreSQL's catalog.
func TestVolatility(t *testing.T) {
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, oracle.StartPostgres(t))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	// read runs a query that returns two OIDs and a volatility.
	read := func(query string) map[[2]types.OID]byte {
		found := map[[2]types.OID]byte{}
		var a, b uint32
		var volatility string
		rows, _ := conn.Query(ctx, query)
		if _, err := pgx.ForEachRow(rows, []any{&a, &b, &volatility}, func() error {
			found[[2]types.OID{types.OID(a), types.OID(b)}] = volatility[0]
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return found
	}
	compare := func(overloads []*types.Overload, query string) {
		expected, compared := read(query), 0
		for _, o := range overloads {
			if want, ok := expected[[2]types.OID{o.OID}]; ok {
				compared++
				if o.Volatility != want {
					t.Errorf("%s (OID %d) has volatility %c, want %c", o.Name, o.OID, o.Volatility, want)
				}
			}
		}
		if compared < 500 {
			t.Errorf("only %d were compared with %s", compared, query)
		}
	}
	// The OIDs from 10000 on are assigned by initdb and differ between versions.
	// Two functions are only stable in Cairn, because aclitem values hold the names of roles instead of their OIDs.
	compare(types.AllFunctions(), `SELECT oid, 0::oid, CASE WHEN proname IN ('acldefault', 'makeaclitem') THEN 's'
		ELSE provolatile::text END
		FROM pg_proc WHERE oid < 10000`)
	compare(types.AllOperators(),
		"SELECT o.oid, 0::oid, provolatile::text FROM pg_operator o JOIN pg_proc p ON p.oid = oprcode")

	// A cast calls a function, relabels its input, or goes through text if one of its types is a string type.
	for pair, want := range read(`
		SELECT a.oid, b.oid,
			CASE castmethod WHEN 'b' THEN 'i' WHEN 'f' THEN f.provolatile::text
			ELSE greatest(output.provolatile::text, input.provolatile::text) END
		FROM pg_type a JOIN pg_proc output ON output.oid = a.typoutput
		CROSS JOIN pg_type b JOIN pg_proc input ON input.oid = b.typinput
		LEFT JOIN pg_cast c ON (castsource, casttarget) = (a.oid, b.oid)
		LEFT JOIN pg_proc f ON f.oid = castfunc
		WHERE a.oid <> b.oid AND greatest(a.oid, b.oid) < 10000 AND 'p' NOT IN (a.typtype, b.typtype)
			AND (c.oid IS NOT NULL OR 'S' IN (a.typcategory, b.typcategory))`) {
		from, hasFrom := types.ByOID(pair[0])
		to, hasTo := types.ByOID(pair[1])
		if !hasFrom || !hasTo {
			continue
		}
		if cast, ok := types.FindCast(from, to, types.ExplicitCast); ok && cast.Volatility != want {
			t.Errorf("the cast from %s to %s has volatility %c, want %c", from, to, cast.Volatility, want)
		}
	}
}
