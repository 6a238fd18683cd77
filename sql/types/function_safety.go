package types

import (
	_ "embed"
	"strconv"
	"sync"

	"github.com/cairndb/cairn/sql/types/pgdata"
)

// functionSafetyData lists the functions of PostgreSQL that are leakproof or not parallel safe.
//
//go:embed pgdata/function_safety.tsv
var functionSafetyData string

var functionSafety = sync.OnceValue(func() map[string][]string {
	rows := map[string][]string{}
	for _, c := range pgdata.Rows(functionSafetyData) {
		rows[c[0]] = c
	}
	return rows
})

// DeclaredSafety returns pg_proc.proparallel and pg_proc.proleakproof of a built-in function.
func (o *Overload) DeclaredSafety() (parallel byte, leakproof bool) {
	if c, ok := functionSafety()[strconv.Itoa(int(o.OID))]; ok {
		return c[1][0], c[2] == "t"
	}
	return 's', false
}
