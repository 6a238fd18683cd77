package main

import (
	"fmt"
	"log/slog"
	"os"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/version"
)

// commit identifies the source of a binary that `make build` has made in a Git repository. It is empty otherwise.
var commit string

func versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Long:  "Print Cairn's version, and the Go release and platform that it was built with.",
		Args:  cobra.NoArgs,
		Run: func(cmd *cobra.Command, _ []string) {
			build := fmt.Sprintf("%s, %s/%s", runtime.Version(), runtime.GOOS, runtime.GOARCH)
			if commit != "" {
				build += ", commit " + commit
			}
			fmt.Fprintf(cmd.OutOrStdout(), "Cairn %s (%s)\n", node.Version, build)
		},
	}
}

// supportedVersions returns the cluster versions that a node supports. A build with assertions can pose as the next
// release, so that tests can upgrade real processes without a second binary.
func supportedVersions() version.Binary {
	supported := version.This
	if invariants.Enabled && os.Getenv("CAIRN_POSE_AS_NEXT_VERSION") != "" {
		supported.Own++
	}
	return supported
}

// tenth is a variable, so that the compiler cannot evaluate the expression in warnOfFusedArithmetic.
var tenth = 0.1

// warnOfFusedArithmetic warns if the compiler rounds x*y+z only once, as it does by default for arm64.
func warnOfFusedArithmetic(logger *slog.Logger) {
	if tenth*10-1 != 0 {
		logger.Warn("this binary rounds floats differently than Cairn's releases, so do not share a cluster or a " +
			"store with them; rebuild it with GOCOMPILEDEBUG=fmahash=qn")
	}
}
