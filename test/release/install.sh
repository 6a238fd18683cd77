#!/bin/sh
# Usage: install.sh VERSION [EMULATOR...]
# Serves HEAD as that version of the module from a directory, installs it as a user would, and checks its version. The
# go command rejects a module with replace directives, with unportable file names, or above its limits of size.
set -eu
version=$1
shift
module=$(go list -m)
scratch=$(mktemp -d)
trap 'chmod -R u+w "$scratch"; rm -rf "$scratch"' EXIT
served=$scratch/proxy/$module/@v
mkdir -p "$served"
git archive --prefix="$module@v$version/" --output="$served/v$version.zip" HEAD
git show HEAD:go.mod >"$served/v$version.mod"
echo "{\"Version\": \"v$version\"}" >"$served/v$version.info"
echo "v$version" >"$served/list"
du -h "$served/v$version.zip"

# The dependencies come from this machine's module cache, which has verified them. The installation has a cache of its
# own, because this copy of the module must not be mistaken for the published one later.
go mod download
go list -m all >/dev/null
go=$(go env GOROOT)/bin/go downloads=$(go env GOMODCACHE)/cache/download
cd "$scratch"
GOPROXY="file://$scratch/proxy,file://$downloads" GOSUMDB=off GOPATH=$scratch GOMODCACHE=$scratch/modules GOBIN='' \
	"$go" install "$module/cmd/cairn@v$version"
"$@" "$(find bin -name cairn)" version | grep -F "Cairn $version ("
