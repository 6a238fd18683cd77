package extension

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cairndb/cairn/sql/types/charset"
)

// NamesIn returns the extensions whose primary control files are in a directory.
func NamesIn(dir string) (names []string, _ error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if name, ok := primaryName(entry.Name()); ok {
			names = append(names, name)
		}
	}
	return names, err
}

// ReadDirectory reads the files of an extension whose primary control file is in dir, and converts the scripts to
// UTF-8. dir is either PostgreSQL's directory share/extension or a source tree that has been built, so the other files
// may be beside that file, in the directory that it names, or in the subdirectories sql and updates.
func ReadDirectory(dir, name string) (Files, error) {
	files, primary := Files{}, name+".control"
	if err := files.read(dir, primary); err != nil {
		return nil, err
	}
	c, err := parseControl(primary, files[primary], nil)
	if err != nil {
		return nil, err
	}
	places := []string{filepath.Join(dir, "updates"), filepath.Join(dir, "sql"), dir} // Later ones take precedence.
	if filepath.IsAbs(c.directory) {
		places = append(places, c.directory)
	} else if c.directory != "" {
		places = append(places, filepath.Join(dir, c.directory), filepath.Join(dir, "..", c.directory))
	}
	for _, place := range places {
		entries, err := os.ReadDir(place)
		if err != nil && !os.IsNotExist(err) {
			return nil, err
		}
		for _, entry := range entries {
			file, suffix := entry.Name(), filepath.Ext(entry.Name())
			if !strings.HasPrefix(file, name+"--") || (suffix != ".sql" && suffix != ".control") {
				continue
			}
			if err := files.read(place, file); err != nil {
				return nil, err
			}
		}
	}
	return files, files.decodeScripts(name, c)
}

func (files Files) read(dir, file string) error {
	info, err := os.Stat(filepath.Join(dir, file))
	if err != nil {
		return err
	}
	if err := checkSize(file, info.Size()); err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(dir, file))
	files[file] = string(text)
	return err
}

func (files Files) decodeScripts(name string, primary Control) error {
	for file, text := range files {
		stem, isScript := strings.CutSuffix(file, ".sql")
		if !isScript {
			continue
		}
		secondary := name + stem[strings.LastIndex(stem, "--"):] + ".control"
		c, err := parseControl(secondary, files[secondary], &primary)
		if err != nil {
			return err
		}
		encoding := charset.Named(cmp.Or(c.encoding, "UTF8"))
		if encoding == nil {
			return fmt.Errorf("%q is not a valid encoding name", c.encoding)
		}
		if err := encoding.RequireSupported(); err != nil {
			return err
		}
		if encoding.Converts() {
			decoded, err := encoding.Decode([]byte(text))
			if err != nil {
				return fmt.Errorf("%s: %w", file, err)
			}
			files[file] = string(decoded)
		}
	}
	return nil
}
