package main

import (
	"database/sql"
	"testing/fstest"

	"github.com/golang-migrate/migrate/v4"
	"github.com/golang-migrate/migrate/v4/database/postgres"
	"github.com/golang-migrate/migrate/v4/source/iofs"
)

func useMigrate() {
	files := fstest.MapFS{
		"1_library.up.sql":   {Data: []byte(script("up.sql"))},
		"1_library.down.sql": {Data: []byte(script("down.sql"))},
		"2_pages.up.sql":     {Data: []byte("ALTER TABLE books ADD pages integer NOT NULL DEFAULT 0")},
		"2_pages.down.sql":   {Data: []byte("ALTER TABLE books DROP pages")},
	}
	db := must(sql.Open("postgres", ""))
	// A migrator holds one connection, so each run of the tool makes a new one.
	open := func() *migrate.Migrate {
		driver := must(postgres.WithInstance(db, &postgres.Config{}))
		return must(migrate.NewWithInstance("iofs", must(iofs.New(files, ".")), "postgres", driver))
	}
	m := open()
	ok("connect")

	check(m.Up())
	check(m.Steps(-1))
	check(m.Up())
	equal(m.Up(), migrate.ErrNoChange)
	ok("migrate")

	version, dirty, err := m.Version()
	equal([]any{version, dirty, err}, []any{uint(2), false, nil})
	ok("introspect")

	useRows(db)

	m = open()
	check(m.Down())
	check(m.Drop())
	equal(value[int](db, "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'"), 0)
	ok("revert")
}
