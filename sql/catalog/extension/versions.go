package extension

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Versions returns the versions that the scripts mention, in the order of the first mention.
func (p *Package) Versions() (versions []string) {
	seen := map[string]bool{"": true}
	for _, s := range p.Scripts {
		for _, version := range []string{s.From, s.To} {
			if !seen[version] {
				seen[version], versions = true, append(versions, version)
			}
		}
	}
	return versions
}

// PathsFrom returns the shortest sequence of scripts to each version that can be reached from one. The version ""
// stands for a database without the extension.
//
// Among paths of the same length, PostgreSQL takes the installation script whose version sorts last, and then the path
// whose previous version sorts first.
func (p *Package) PathsFrom(start string) map[string][]Script {
	paths := map[string][]Script{start: nil}
	for reached := []string{start}; len(reached) > 0; {
		slices.SortFunc(reached, func(a, b string) int {
			if start != "" {
				return cmp.Compare(a, b)
			}
			return cmp.Or(cmp.Compare(paths[b][0].To, paths[a][0].To), cmp.Compare(a, b))
		})
		var next []string
		for _, version := range reached {
			for _, s := range p.Scripts {
				if s.From == version && s.To != start && paths[s.To] == nil {
					paths[s.To], next = append(slices.Clip(paths[version]), s), append(next, s.To)
				}
			}
		}
		reached = next
	}
	return paths
}

// InstallPath returns an installation script and the updates that lead from it to a version. The error is 22023.
func (p *Package) InstallPath(version string) ([]Script, error) {
	path := p.PathsFrom("")[version]
	if path == nil {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue,
			"extension %q has no installation script nor update path for version %q", p.Name, version)
	}
	return path, nil
}

// UpdatePath returns the scripts that lead from one version to another. The error is 22023.
func (p *Package) UpdatePath(from, to string) ([]Script, error) {
	path := p.PathsFrom(from)[to]
	if path == nil {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue,
			"extension %q has no update path from version %q to version %q", p.Name, from, to)
	}
	return path, nil
}
