package main

import (
	"context"
	"database/sql"
	"errors"

	"github.com/uptrace/bun"
	"github.com/uptrace/bun/dialect/pgdialect"
	"github.com/uptrace/bun/driver/pgdriver"
	"github.com/uptrace/bun/migrate"
)

type Writer struct {
	ID     int64    `bun:",pk,autoincrement"`
	Name   string   `bun:",notnull,unique"`
	Essays []*Essay `bun:"rel:has-many,join:id=writer_id"`
}

type Essay struct {
	ID       int64 `bun:",pk,autoincrement"`
	WriterID int64
	Writer   *Writer           `bun:"rel:belongs-to,join:writer_id=id"`
	Details  map[string]string `bun:"type:jsonb"`
	Pages    int64
}

func useBun() {
	connector := pgdriver.NewConnector(pgdriver.WithDSN(databaseURL + "&read_timeout=60s"))
	db := bun.NewDB(sql.OpenDB(connector), pgdialect.New())
	check(db.Ping())
	ok("connect")

	must(db.NewCreateTable().Model((*Writer)(nil)).Exec(ctx))
	must(db.NewCreateTable().Model((*Essay)(nil)).WithForeignKeys().Exec(ctx))
	must(db.NewDropColumn().Model((*Essay)(nil)).Column("pages").Exec(ctx))
	migrator := must(migrate.NewAutoMigrator(db, migrate.WithModel((*Writer)(nil), (*Essay)(nil)),
		migrate.WithMigrationsDirectoryAuto(".")))
	equal(len(must(migrator.Migrate(ctx)).Migrations), 1)
	ok("migrate")

	equal(len(must(migrator.CreateSQLMigrations(ctx))), 0)
	ok("introspect")

	ann := &Writer{Name: "Ann"}
	must(db.NewInsert().Model(ann).Exec(ctx))
	essays := []*Essay{{WriterID: ann.ID, Details: map[string]string{"x": "y"}}, {WriterID: ann.ID}}
	must(db.NewInsert().Model(&essays).Exec(ctx))
	essays[0].Pages = 7
	must(db.NewUpdate().Model(&essays).Column("pages").Bulk().Exec(ctx))
	must(db.NewDelete().Model(essays[1]).WherePK().Exec(ctx))
	check(db.NewSelect().Model(ann).Relation("Essays").WherePK().Scan(ctx))
	equal(ann.Essays, essays[:1])
	ok("crud")

	err := db.RunInTx(ctx, nil, func(ctx context.Context, tx bun.Tx) error {
		must(tx.NewDelete().Model(essays[0]).WherePK().Exec(ctx))
		_, err := tx.NewInsert().Model(&Writer{Name: "Ann"}).Exec(ctx)
		return err
	})
	failure, _ := errors.AsType[pgdriver.Error](err)
	equal(failure.IntegrityViolation(), true)
	ok("transactions")

	survive(db.Ping)
	equal(must(must(db.NewDelete().Model(essays[0]).WherePK().Exec(ctx)).RowsAffected()), 1)
	ok("reconnect")

	must(db.NewDropTable().Model((*Essay)(nil)).Exec(ctx))
	must(db.NewDropTable().Model((*Writer)(nil)).Exec(ctx))
	ok("revert")
}
