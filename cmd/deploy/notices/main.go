// Command notices writes docs/third-party-notices.txt, which has the terms of everything in the cairn binary that
// others have made. Run it in the root of the repository with `make generate NAME=notices`.
//
// It collects the license files in and above the directory of each package that is linked on any architecture, and the
// comments with license terms in those packages' C files. Data that has no such file is described by hand in data.txt.
package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const output = "docs/third-party-notices.txt"

//go:embed data.txt
var dataNotices string

var (
	licenseFile = regexp.MustCompile(`(?i)^(\w+_)?(licen[cs]es?|copying|copyright|notice|patents)([.-]\w+)?$`)
	comment     = regexp.MustCompile(`(?s)/\*.*?\*/`)
	grant       = regexp.MustCompile(`Redistribution and use|Permission (is hereby|to use)|special exception, you`)
)

// linkedPackage has the fields of `go list` that are needed here. Module is nil in the standard library.
type linkedPackage struct {
	ImportPath, Dir    string
	CFiles, EmbedFiles []string
	Module             *struct {
		Path, Version, Dir string
		Main               bool
	}
}

func main() {
	packages, err := linkedPackages()
	if err != nil {
		log.Fatal(err)
	}
	text, err := render(packages)
	if err == nil {
		err = os.WriteFile(output, text, 0o644)
	}
	if err != nil {
		log.Fatal(err)
	}
}

// linkedPackages returns the packages of a release by their import paths.
func linkedPackages() (map[string]linkedPackage, error) {
	all := map[string]linkedPackage{}
	for _, architecture := range []string{"amd64", "arm64"} {
		list := exec.Command("go", "list", "-deps", "-tags=", "-buildvcs=false",
			"-json=ImportPath,Dir,CFiles,EmbedFiles,Module", "./cmd/cairn")
		list.Env, list.Stderr = append(list.Environ(), "GOOS=linux", "GOARCH="+architecture, "CGO_ENABLED=1"), os.Stderr
		out, err := list.Output()
		if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
			var p linkedPackage
			if err := d.Decode(&p); err != nil {
				return nil, err
			}
			all[p.ImportPath] = p
		}
	}
	return all, nil
}

// notices maps the name of a file, with its module and version, to the terms in it.
type notices map[string]string

// addLicenses adds the license files that apply to a package. It fails if there are none.
func (n notices) addLicenses(p linkedPackage) error {
	found := false
	for dir := p.Dir; strings.HasPrefix(dir, p.Module.Dir); dir = filepath.Dir(dir) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if !licenseFile.MatchString(e.Name()) || filepath.Ext(e.Name()) == ".go" {
				continue
			}
			found = true
			err := n.addFiles(p, filepath.Join(dir, e.Name()), func(_, text string) string { return text })
			if err != nil {
				return err
			}
		}
	}
	if !found {
		return fmt.Errorf("package %s has no license file", p.ImportPath)
	}
	return nil
}

// addFiles adds the terms that extract finds in the file root, or in the files below it.
func (n notices) addFiles(p linkedPackage, root string, extract func(path, text string) string) error {
	return filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		terms := strings.Trim(strings.ReplaceAll(extract(path, string(text)), "\r", ""), "\n")
		if terms != "" {
			n[p.Module.Path+"@"+p.Module.Version+strings.TrimPrefix(path, p.Module.Dir)] = terms
		}
		return err
	})
}

// termsInC returns the comments near the top of a C file that grant a license.
func termsInC(path, text string) string {
	if filepath.Ext(path) != ".c" && filepath.Ext(path) != ".h" {
		return ""
	}
	comments := comment.FindAllString(text[:min(len(text), 8<<10)], -1)
	return strings.Join(slices.DeleteFunc(comments, func(c string) bool { return !grant.MatchString(c) }), "\n")
}

// render returns the whole file. It prints each distinct text once, below the names of all files that have it.
func render(packages map[string]linkedPackage) ([]byte, error) {
	all := notices{}
	for _, p := range packages {
		if p.Module == nil || p.Module.Main {
			continue
		}
		err := all.addLicenses(p)
		if err == nil && len(p.CFiles) > 0 {
			err = all.addFiles(p, p.Dir, termsInC)
		}
		if err != nil {
			return nil, err
		}
	}
	var texts []string
	sources := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		text := all[name]
		if sources[text] == "" {
			texts = append(texts, text)
		}
		sources[text] += name + "\n"
		// Some distributions of Go leave out its own copies of these files, which have the same text.
		if strings.HasPrefix(name, "golang.org/x/sys@") {
			sources[text] += "Go's runtime and standard library\n"
		}
	}
	out, rule := []byte(dataNotices), strings.Repeat("=", 120)
	for _, text := range texts {
		out = fmt.Appendf(out, "\n%s\n%s%s\n\n%s\n", rule, sources[text], rule, text)
	}
	return out, nil
}
