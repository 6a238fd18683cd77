package main

import (
	"errors"
	"time"

	"github.com/lib/pq"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
)

type Author struct {
	gorm.Model
	Name  string `gorm:"size:100;not null;uniqueIndex"`
	Books []Book `gorm:"constraint:OnDelete:CASCADE"`
}

type Book struct {
	ID        uint
	AuthorID  uint              `gorm:"index:books_author"`
	Title     string            `gorm:"index:books_author;comment:As printed"`
	Status    string            `gorm:"type:book_status;default:'draft'"`
	Tags      pq.StringArray    `gorm:"type:text[]"`
	Details   map[string]string `gorm:"type:jsonb;serializer:json;index:,type:gin"`
	Price     float64           `gorm:"type:numeric(8,2);check:price >= 0"`
	Shelves   []Shelf           `gorm:"many2many:placements"`
	CreatedAt time.Time
}

type Shelf struct {
	ID   uint
	Code string `gorm:"unique"`
}

// firstBook is Book before the second migration.
type firstBook struct {
	ID    uint
	Title string `gorm:"size:20"`
	Price int32
}

func (firstBook) TableName() string { return "books" }

func useGorm() {
	db := must(gorm.Open(postgres.Open(databaseURL), &gorm.Config{TranslateError: true}))
	ok("connect")

	check(db.Exec("CREATE TYPE book_status AS ENUM ('draft', 'published')").Error)
	check(db.AutoMigrate(&firstBook{}))
	check(db.AutoMigrate(&Author{}, &Book{}))
	ok("migrate")

	inspectWithGorm(db)
	ok("introspect")

	ann := Author{Name: "Ann", Books: []Book{
		{Title: "Stones", Tags: []string{"a"}, Details: map[string]string{"lang": "en"}, Shelves: []Shelf{{Code: "A"}}},
		{Title: "Paths"},
	}}
	check(db.Create(&ann).Error)
	check(db.Clauses(clause.OnConflict{Columns: []clause.Column{{Name: "name"}}, UpdateAll: true}).
		Create(&Author{Name: "Ann"}).Error)
	check(db.Model(&Book{}).Where("details->>'lang' = ?", "en").Update("price", gorm.Expr("price + ?", 12.5)).Error)
	check(db.Delete(&ann.Books[1]).Error)
	var read Author
	check(db.Preload("Books.Shelves").First(&read).Error)
	equal([]any{len(read.Books), read.Books[0].Price, read.Books[0].Shelves[0].Code}, []any{1, 12.5, "A"})
	ok("crud")

	check(db.Transaction(func(tx *gorm.DB) error {
		check(tx.Clauses(clause.Locking{Strength: "UPDATE"}).First(&read).Error)
		err := tx.Transaction(func(tx *gorm.DB) error { return tx.Create(&Author{Name: "Ann"}).Error })
		equal(errors.Is(err, gorm.ErrDuplicatedKey), true)
		return tx.Create(&Author{Name: "Cy"}).Error
	}))
	ok("transactions")

	var count int64
	survive(func() error { return db.Model(&Author{}).Count(&count).Error })
	equal(count, 2)
	check(db.Delete(&ann).Error)
	ok("reconnect")

	check(db.Migrator().DropColumn(&Book{}, "Tags"))
	check(db.Migrator().DropTable("placements", &Shelf{}, &Book{}, &Author{}))
	equal(len(must(db.Migrator().GetTables())), 0)
	ok("revert")
}

func inspectWithGorm(db *gorm.DB) {
	equal(db.Migrator().HasConstraint(&Author{}, "Books"), true)
	equal(len(must(db.Migrator().GetIndexes(&Book{}))), 2)
	types := map[string]string{}
	for _, column := range must(db.Migrator().ColumnTypes(&Book{})) {
		types[column.Name()], _ = column.ColumnType()
	}
	equal([]string{types["price"], types["tags"], types["status"]}, []string{"numeric(8,2)", "text[]", "book_status"})

	var changes []string
	check(db.Callback().Raw().After("gorm:raw").Register("changes", func(db *gorm.DB) {
		changes = append(changes, db.Statement.SQL.String())
	}))
	check(db.AutoMigrate(&Author{}, &Book{}))
	equal(changes, nil)
}
