// Command clients runs the first use of the Go client that its argument names. The package comment of
// test/clients/conformance describes its output.
package main

import (
	"bufio"
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"reflect"
	"time"
)

var (
	ctx         = context.Background()
	databaseURL = os.Getenv("DATABASE_URL")
)

func main() {
	log.SetFlags(log.Lshortfile)
	map[string]func(){
		"pgx": usePgx, "pq": usePq, "gorm": useGorm, "bun": useBun, "golang-migrate": useMigrate, "goose": useGoose,
	}[os.Args[1]]()
}

func ok(step string) { fmt.Println("ok", step) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func equal[T any](got, want T) {
	if !reflect.DeepEqual(got, want) {
		panic(fmt.Sprintf("got %#v, want %#v", got, want))
	}
}

func script(name string) string { return string(must(os.ReadFile("../" + name))) }

// survive has the node killed, and repeats a read until the client has reconnected.
func survive(read func() error) {
	fmt.Println("kill")
	must(bufio.NewReader(os.Stdin).ReadString('\n'))
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		err := read()
		if err == nil || time.Now().After(deadline) {
			check(err)
			return
		}
		log.Print(err)
	}
}

// value returns the only value of a query's result.
func value[T any](db *sql.DB, query string, arguments ...any) (v T) {
	check(db.QueryRow(query, arguments...).Scan(&v))
	return v
}
