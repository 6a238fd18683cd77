package transaction

import (
	"slices"
	"testing"

	"github.com/cairndb/cairn/raftstore/closedts"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
	"github.com/cairndb/cairn/txn"
)

func codeOf(err error) string {
	if err == nil {
		return ""
	}
	return pgerror.Code(err)
}

func TestBlockChecks(t *testing.T) {
	inRoutine := &Transaction{State: Implicit}
	inRoutine.EnterRoutine(false, nil)
	for name, c := range map[string]struct {
		tx              *Transaction
		require, forbid string
	}{
		"alone":              {&Transaction{State: Implicit}, "25P01", ""},
		"block":              {&Transaction{State: InBlock}, "", "25001"},
		"several statements": {&Transaction{State: Implicit, Extent: Extent{MultiStatement: true}}, "", "25001"},
		"pipeline":           {&Transaction{State: Implicit, Extent: Extent{Pipelined: true}}, "25P01", "25001"},
		"routine":            {inRoutine, "", "25001"},
	} {
		c.tx.MoreFollows = true
		require, forbid := codeOf(c.tx.RequireBlock("LOCK")), codeOf(c.tx.ForbidBlock("VACUUM"))
		if require != c.require || forbid != c.forbid {
			t.Errorf("%s: got %q and %q, want %q and %q", name, require, forbid, c.require, c.forbid)
		}
		if c.tx.AutoCommits() != (forbid == "") {
			t.Errorf("%s: the statement must commit at once if and only if ForbidBlock accepts it", name)
		}
	}
}

func TestFailedBlockAcceptsOnlyItsEnd(t *testing.T) {
	tx := &Transaction{State: FailedBlock}
	for statement, want := range map[parser.Node]string{
		&parser.Transaction{Kind: parser.Commit}:     "",
		&parser.Transaction{Kind: parser.RollbackTo}: "",
		&parser.Transaction{Kind: parser.Release}:    "25P02",
		&parser.Select{}: "25P02",
	} {
		if got := codeOf(tx.CheckFailed(statement)); got != want {
			t.Errorf("%+v: got %q, want %q", statement, got, want)
		}
	}
}

func TestLargeObjectDescriptors(t *testing.T) {
	a, b := &catalog.LargeObject{}, &catalog.LargeObject{}
	var open OpenLargeObjects
	open.Set(0, OpenLargeObject{Object: a})
	open.Set(1, OpenLargeObject{Object: a})
	savepoint := open
	open.Set(0, OpenLargeObject{Object: a, Position: 7})
	open.Set(1, OpenLargeObject{Object: b})
	open.Set(2, OpenLargeObject{Object: b, View: &txn.View{}})
	for descriptor, want := range map[int]string{-1: "42704", 0: "", 2: "55000", 3: "42704"} {
		if _, err := open.Get(descriptor, true); codeOf(err) != want {
			t.Errorf("writing to descriptor %d: got %v, want %q", descriptor, err, want)
		}
	}
	if !slices.Equal(savepoint, OpenLargeObjects{{Object: a}, {Object: a}}) {
		t.Errorf("the savepoint has changed to %+v", savepoint)
	}
	if got := open.OpenedBefore(savepoint); !slices.Equal(got, OpenLargeObjects{{Object: a, Position: 7}, {}}) {
		t.Errorf("got %+v after the rollback, want only the first descriptor, at its new position", got)
	}
}

// TestClosedAge ties the two constants together, because this layer must not import the storage layer.
func TestClosedAge(t *testing.T) {
	if closedAge != closedts.DefaultLag {
		t.Errorf("closedAge is %v, but ranges close timestamps after %v", closedAge, closedts.DefaultLag)
	}
}
