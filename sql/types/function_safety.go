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

// safety has the columns proparallel and proleakproof of pg_proc.
type safety struct {
	parallel  byte
	leakproof bool
}

var functionSafety = sync.OnceValue(func() map[OID]safety {
	byOID := map[OID]safety{}
	for _, c := range pgdata.Rows(functionSafetyData) {
		oid, err := strconv.ParseUint(c[0], 10, 32)
		if err != nil {
			panic("types: function_safety.tsv: " + c[0])
		}
		byOID[OID(oid)] = safety{parallel: c[1][0], leakproof: c[2] == "t"}
	}
	return byOID
})

// DeclaredSafety returns pg_proc.proparallel and pg_proc.proleakproof of a built-in function.
func (o *Overload) DeclaredSafety() (parallel byte, leakproof bool) {
	if s, ok := functionSafety()[o.OID]; ok {
		return s.parallel, s.leakproof
	}
	return 's', false
}
