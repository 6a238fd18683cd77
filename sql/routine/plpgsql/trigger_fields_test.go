package plpgsql_test

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/routine/plpgsql"
)

func TestTriggerFields(t *testing.T) {
	for body, want := range map[string]string{
		`NEW.a = old . "B"; /* new */ RAISE NOTICE E'old\''; RETURN NEW;`: "a B",
		`IF f.new.a THEN RETURN NULL; END IF; RETURN "old";`:              "a",
		`PERFORM f(NEW); RETURN NEW;`:                                     "all",
		`INSERT INTO log SELECT NEW.*; RETURN NEW;`:                       "all",
		`r = other(); RETURN r;`:                                          "all",
		`RETURN NEW #= changes;`:                                          "all",
		`DECLARE n ALIAS FOR new; BEGIN n.a = 1;`:                         "all",
		`U&"n\0065w".a = 1; RETURN NEW;`:                                  "all",
		`x = 'it\'s'; NEW.a = 'it\'s'; RETURN NEW;`:                       "all",
	} {
		got := "all"
		if names, ok := plpgsql.TriggerFields(body); ok {
			got = strings.Join(names, " ")
		}
		if got != want {
			t.Errorf("%s uses %q, want %q", body, got, want)
		}
	}
}
