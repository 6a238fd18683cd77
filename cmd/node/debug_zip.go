package node

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
)

// DebugZip writes a ZIP archive with the diagnostics of all nodes to w, and waits up to timeout for each file. It
// returns one line for each node or file that is missing, which the archive repeats in missing.txt. It fails only if
// the connected node does not answer, ctx ends, or w fails.
func (c Connection) DebugZip(ctx context.Context, w io.Writer, timeout time.Duration) (missing []string, _ error) {
	a := &debugArchive{zip: zip.NewWriter(w), timeout: timeout}
	nodes, err := call[nodesRequest, nodesResponse](ctx, c, callNodes, &nodesRequest{})
	if _, answered := errors.AsType[*rpc.RemoteError](err); answered {
		nodes = &nodesResponse{Members: map[kvpb.NodeID]string{0: c.Host}} // The node has not joined a cluster.
	} else if err != nil {
		return nil, err
	}
	if err := a.collect(ctx, c, "cluster", true); err != nil {
		return nil, err
	}
	for _, id := range slices.Sorted(maps.Keys(nodes.Members)) {
		member := c
		if id != nodes.Self { // The node's own address may be unreachable from here, as behind a forwarded port.
			member.Host = nodes.Members[id]
		}
		if err := a.collect(ctx, member, fmt.Sprintf("nodes/%d", id), false); err != nil {
			return nil, err
		}
	}
	if len(a.missing) > 0 {
		if err := a.add("missing.txt", strings.NewReader(strings.Join(a.missing, "\n")+"\n")); err != nil {
			return nil, err
		}
	}
	return a.missing, a.zip.Close()
}

// memberAddresses returns the RPC addresses of the nodes that have not been decommissioned.
func (n *Node) memberAddresses() map[kvpb.NodeID]string {
	addresses := map[kvpb.NodeID]string{}
	for _, s := range (topology{n}).Nodes() {
		if s.Membership != string(cluster.Decommissioned) {
			addresses[s.ID] = s.RPCAddress
		}
	}
	return addresses
}

type debugArchive struct {
	zip     *zip.Writer
	timeout time.Duration
	missing []string
}

// collect adds the files of a node, or those of the cluster, to a directory.
func (a *debugArchive) collect(ctx context.Context, c Connection, directory string, ofCluster bool) error {
	reached := ofCluster
	for _, d := range diagnostics {
		if d.ofCluster != ofCluster {
			continue
		}
		switch content, err := a.download(ctx, c, d.name); {
		case err == nil:
			reached = true
			if err := a.add(directory+"/"+d.name, content); err != nil {
				return err
			}
		case !reached: // Do not wait for each file of a dead node.
			a.missing = append(a.missing, fmt.Sprintf("%s: %v", directory, err))
			return ctx.Err()
		default:
			a.missing = append(a.missing, fmt.Sprintf("%s/%s: %v", directory, d.name, err))
		}
	}
	return ctx.Err()
}

func (a *debugArchive) download(ctx context.Context, c Connection, file string) (io.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	r, err := call[diagnoseRequest, diagnoseResponse](ctx, c, callDiagnose, &diagnoseRequest{file})
	if err != nil {
		return nil, err
	}
	return gzip.NewReader(bytes.NewReader(r.Gzipped))
}

func (a *debugArchive) add(name string, content io.Reader) error {
	w, err := a.zip.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: time.Now()})
	if err == nil {
		_, err = io.Copy(w, content)
	}
	return err
}
