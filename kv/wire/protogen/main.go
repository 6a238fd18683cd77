// Command protogen generates Go structs and their codecs from the .proto files of the repository. Run it from the root
// of the repository with `make generate`. It writes name.pb.go beside each name.proto.
//
// The standard generator is not used because its structs hold every nested message behind a pointer and its decoder
// copies every byte slice. Requests within a node are never serialized, so those allocations would be pure overhead.
// gogoproto avoids the pointers, but it also copies byte slices, omits empty ones, and writes zero timestamps, which
// would change stored bytes.
//
// The supported subset of proto3 maps to Go as follows. Anything else is an error.
//
//	bool, string, bytes            bool, string, []byte
//	sint32, sint64, uint64         int32, int64, uint64
//	enum                           a named uint8 with a constant per value
//	M                              M, which is encoded even if it is zero
//	optional M                     *M
//	repeated M                     []M
//	repeated bytes                 [][]byte, without nil elements
//	oneof                          an interface that holds a pointer to one of the messages
//
// Names become CamelCase and comments are copied, so comments should refer to the Go names. The options in
// kv/wire/options.proto adjust the mapping. Package wire describes the encoding.
package main

import (
	"context"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/bufbuild/protocompile"
)

// roots are the directories that are searched for .proto files.
var roots = []string{"kv", "raftstore", "sql"}

// optionsFile declares only options, so no code is generated for it.
const optionsFile = "kv/wire/options.proto"

func main() {
	log.SetFlags(0)
	files, err := generateAll(".")
	if err != nil {
		log.Fatal(err)
	}
	for path, source := range files {
		if err := os.WriteFile(path, source, 0o644); err != nil {
			log.Fatal(err)
		}
	}
}

// generateAll compiles the .proto files of a repository and returns the generated Go files by relative path.
func generateAll(repository string) (map[string][]byte, error) {
	var paths []string
	for _, root := range roots {
		err := fs.WalkDir(os.DirFS(repository), root, func(path string, _ fs.DirEntry, err error) error {
			if filepath.Ext(path) == ".proto" && path != optionsFile {
				paths = append(paths, path)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	compiler := protocompile.Compiler{
		Resolver: protocompile.WithStandardImports(
			&protocompile.SourceResolver{ImportPaths: []string{repository}}),
		SourceInfoMode: protocompile.SourceInfoStandard,
	}
	compiled, err := compiler.Compile(context.Background(), paths...)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, file := range compiled {
		source, err := generate(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file.Path(), err)
		}
		files[strings.TrimSuffix(file.Path(), ".proto")+".pb.go"] = source
	}
	return files, nil
}
