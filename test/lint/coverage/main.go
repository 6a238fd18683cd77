// Command coverage merges the coverage counters of test runs into totals, and reports the statements that no test has
// reached. `make coverage` and `make coverage NAME=add` run it from the root of the repository.
//
// Usage:
//
//	coverage [-page FILE] [-tier TITLE] DIRECTORY
//
// It consumes DIRECTORY/counters, the GOCOVERDIR of a run of the current source, and updates these files in DIRECTORY:
//
//	totals.json    the blocks of statements of each declaration, and whether any run has reached them
//	coverage.out   the totals as a profile for "go tool cover"
//	tiers.md       the overall figure after each run with -tier, as rows of a table
//	uncovered.txt  the declarations that have uncovered statements, with the lines of those statements
//
// The totals identify a declaration by its file and its text, not by its position. An edit therefore discards the
// coverage of the edited declarations only.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
)

func main() {
	log.SetFlags(0)
	page := flag.String("page", "", "also write the report to this Markdown `file`")
	tier := flag.String("tier", "", "record the overall figure so far under this `title`")
	flag.Parse()
	if flag.NArg() != 1 {
		log.Fatal("usage: coverage [-page FILE] [-tier TITLE] DIRECTORY")
	}
	if err := run(flag.Arg(0), *page, *tier); err != nil {
		log.Fatal(err)
	}
}

func run(dir, page, tier string) error {
	source, err := readSource(os.DirFS("."), measured)
	if err != nil {
		return err
	}
	totals := map[string][]block{}
	saved, err := os.ReadFile(filepath.Join(dir, "totals.json"))
	if err == nil {
		err = json.Unmarshal(saved, &totals)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	source.restore(totals)

	counters := filepath.Join(dir, "counters")
	profile, err := readCounters(counters)
	if err != nil {
		return err
	}
	if err := source.add(profile); err != nil {
		return err
	}
	if saved, err = json.Marshal(source.totals()); err != nil {
		return err
	}
	tiers, err := os.ReadFile(filepath.Join(dir, "tiers.md"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if tier != "" {
		tiers = append(tiers, source.sumOf(measured...).row(tier)...)
	}
	files := map[string]string{
		filepath.Join(dir, "tiers.md"):      string(tiers),
		filepath.Join(dir, "totals.json"):   string(saved),
		filepath.Join(dir, "coverage.out"):  source.profile(),
		filepath.Join(dir, "uncovered.txt"): source.uncovered(),
	}
	if page != "" {
		files[page] = source.page(string(tiers))
	}
	for name, content := range files {
		if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
			return err
		}
	}
	fmt.Print(source.table(), "\nThe uncovered statements are listed in ", filepath.Join(dir, "uncovered.txt"), ".\n")
	return os.RemoveAll(counters)
}

// readCounters returns the counters in a GOCOVERDIR as a text profile, which is empty if there are none.
func readCounters(dir string) (string, error) {
	if entries, _ := os.ReadDir(dir); len(entries) == 0 {
		return "", nil
	}
	name := filepath.Join(dir, "profile")
	convert := exec.Command("go", "tool", "covdata", "textfmt", "-i", dir, "-o", name)
	if out, err := convert.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go tool covdata: %w\n%s", err, out)
	}
	profile, err := os.ReadFile(name)
	return string(profile), err
}
