package conformance

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// cachePath returns the absolute path of an entry in a section of bin/conformance, and creates the section.
func cachePath(t *testing.T, section, name string) string {
	root, err := filepath.Abs("../../../bin/conformance")
	check(t, err)
	check(t, os.MkdirAll(filepath.Join(root, section), 0o755))
	// Some packages contain Go files, which "go vet ./..." must not take for a part of Cairn's module.
	check(t, os.WriteFile(filepath.Join(root, "go.mod"), []byte("module cache\n"), 0o644))
	return filepath.Join(root, section, name)
}

// Cached returns a directory in the cache, and calls fill with the empty directory unless an earlier call with the same
// name and inputs has completed. Use it for anything that is slow to install or compile.
func Cached(t *testing.T, name string, inputs []string, fill func(dir string)) string {
	t.Helper()
	hash := sha256.Sum256([]byte(strings.Join(inputs, "\n")))
	dir := cachePath(t, "packages", fmt.Sprintf("%s-%x", name, hash[:4]))
	complete := filepath.Join(dir, ".complete")
	if _, err := os.Stat(complete); err != nil {
		check(t, os.RemoveAll(dir))
		check(t, os.Mkdir(dir, 0o755))
		fill(dir)
		check(t, os.WriteFile(complete, nil, 0o644))
	}
	return dir
}

// Tool runs a program that needs no server, such as a compiler, in a directory. It returns the standard output without
// surrounding space, and fails the test unless the program succeeds.
func Tool(t *testing.T, dir string, arguments ...string) string {
	t.Helper()
	var messages strings.Builder
	command := exec.CommandContext(t.Context(), arguments[0], arguments[1:]...)
	command.Dir, command.Stderr = dir, &messages
	out, err := command.Output()
	if err != nil {
		t.Fatalf("%q: %v\n%s%s", arguments, err, out, &messages)
	}
	return strings.TrimSpace(string(out))
}

// installScript installs the Debian packages that are its arguments. The policy keeps them from starting daemons.
const installScript = `
policy=/usr/sbin/policy-rc.d
if [ ! -e $policy ]; then
	trap 'rm $policy' EXIT
	printf '#!/bin/sh\nexit 101\n' >$policy
	chmod +x $policy
fi
apt-get -q update
DEBIAN_FRONTEND=noninteractive apt-get -qy -o DPkg::Lock::Timeout=600 install --no-install-recommends "$@"`

// Debian installs those of Debian's binary packages that the machine lacks, and returns the upstream version of the
// first package.
func Debian(t *testing.T, packages ...string) (version string) {
	t.Helper()
	missing := slices.DeleteFunc(slices.Clone(packages), func(name string) bool {
		status, _ := exec.Command("dpkg-query", "-W", "-f=${db:Status-Status}", name).Output()
		return string(status) == "installed"
	})
	if len(missing) > 0 {
		install := append([]string{"sh", "-c", installScript, "install"}, missing...)
		if os.Getuid() != 0 {
			install = append([]string{"sudo"}, install...)
		}
		Tool(t, "", install...)
	}
	return upstreamVersion(Tool(t, "", "dpkg-query", "-W", "-f=${Version}", packages[0]))
}

// upstreamVersion removes Debian's additions from a version. For example, 2:6.1.7+dfsg-1 becomes 6.1.7.
func upstreamVersion(version string) string {
	version = version[strings.IndexByte(version, ':')+1:]
	return version[:strings.IndexAny(version+"-", "-+~")]
}

// sourceScript unpacks the source package $1 into the directory "source". It derives private lists of source packages
// from the machine's configuration, and takes the version of the release, because mirrors of the security archive do
// not always have sources.
const sourceScript = `
mkdir -p apt/lists/partial apt/parts
for f in /etc/apt/sources.list.d/debian.sources /etc/apt/sources.list; do
	[ ! -e $f ] || sed 's/^Types: deb$/Types: deb-src/; s/^deb /deb-src /' $f >apt/parts/${f##*/}
done
apt="-q -o Dir::Etc::SourceList=/dev/null -o Dir::Etc::SourceParts=$PWD/apt/parts -o Dir::State::Lists=$PWD/apt/lists
	-o Dir::Cache=$PWD/apt -o APT::Sandbox::User=$(id -un)"
apt-get $apt update
version=$(apt-cache $apt madison "$1" | awk -F ' *[|] *' '$3 !~ /security/ {print $2; exit}')
(cd apt && apt-get $apt source --download-only --only-source "$1=$version")
dpkg-source --no-copy -x apt/*.dsc source
rm -r apt`

// DebianSource returns the directory and the upstream version of a Debian source package, with Debian's patches.
func DebianSource(t *testing.T, name string) (dir, version string) {
	t.Helper()
	Debian(t, "dpkg-dev")
	dir = filepath.Join(Cached(t, name, nil, func(dir string) {
		Tool(t, dir, "sh", "-ec", sourceScript, "source", name)
	}), "source")
	return dir, upstreamVersion(Tool(t, dir, "dpkg-parsechangelog", "--show-field=Version"))
}

// NPM installs packages, each in the form name@version, and returns the directory that contains node_modules. It does
// not run the packages' installation scripts, because those download files from other places than the registry.
func NPM(t *testing.T, packages ...string) string {
	t.Helper()
	return Cached(t, "npm", packages, func(dir string) {
		Tool(t, dir, append([]string{
			"npm", "install", "--no-fund", "--no-audit", "--ignore-scripts", "--prefix", dir,
		}, packages...)...)
	})
}

// GoModule returns a writable copy of a Go module, given as path@version, in which its tests can be built.
func GoModule(t *testing.T, module string) string {
	t.Helper()
	return Cached(t, "go", []string{module}, func(dir string) {
		var downloaded struct{ Dir string }
		// Outside Cairn's module, the command cannot change Cairn's go.sum.
		out := Tool(t, t.TempDir(), "go", "mod", "download", "-json", module)
		check(t, json.Unmarshal([]byte(out), &downloaded))
		check(t, os.CopyFS(dir, os.DirFS(downloaded.Dir)))
	})
}

// Conda installs packages from conda-forge, each in the form name=version, and returns the directory that contains bin
// and lib. It skips the test if the machine lacks micromamba.
func Conda(t *testing.T, packages ...string) string {
	t.Helper()
	if _, err := exec.LookPath("micromamba"); err != nil {
		t.Fatalf("installing %s needs micromamba", packages)
	}
	return filepath.Join(Cached(t, "conda", packages, func(dir string) {
		Tool(t, dir, append([]string{
			"micromamba", "create", "--yes", "--channel=conda-forge", "--prefix", filepath.Join(dir, "prefix"),
		}, packages...)...)
	}), "prefix")
}
