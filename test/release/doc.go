// Package release tests that this build keeps the promises of docs/releases.md.
//
// testdata has a directory for each release, which `make generate NAME=release-data` writes and which never changes
// after the release. Its data.zip has stores and a backup that the release wrote, with queries and their results. Its
// formats.txt lists the declarations of the messages and the stored records.
package release
