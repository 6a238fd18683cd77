package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
)

// tenantNodes is the number of nodes, and of tenants, in the second table of the round trips.
const tenantNodes = 5

// tenantSchema has @ where Cairn colocates a table.
const tenantSchema = `
CREATE TABLE items (shop int8, id int8, name text NOT NULL, stock int NOT NULL, PRIMARY KEY (shop, id)) @;
CREATE TABLE orders (shop int8, id int8, total int NOT NULL DEFAULT 0, PRIMARY KEY (shop, id)) @;
CREATE TABLE lines (shop int8, "order" int8, item int8, PRIMARY KEY (shop, "order", item),
  FOREIGN KEY (shop, "order") REFERENCES orders, FOREIGN KEY (shop, item) REFERENCES items) @;
INSERT INTO items SELECT s, i, 'item ' || i, 1000 FROM generate_series(0, 4) s, generate_series(1, 1000) i;
INSERT INTO orders SELECT s, -i FROM generate_series(0, 4) s, generate_series(1, 1000) i;
INSERT INTO lines SELECT shop, id, 1 + (i - id) % 1000 FROM orders, generate_series(1, 3) i;
CREATE FUNCTION checkout(s int8, n int8) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO orders VALUES (s, n);
  FOR i IN n .. n + 2 LOOP
    UPDATE items SET stock = stock - 1 WHERE shop = s AND id = i;
    INSERT INTO lines VALUES (s, n, i);
  END LOOP;
  UPDATE orders SET total = 3 WHERE shop = s AND id = n;
END $$;
ANALYZE`

// tenantTransactions are like roundTripTransactions.
var tenantTransactions = [][2]string{
	{"order as nested JSON", `SELECT total, (SELECT json_agg((SELECT name FROM items i WHERE i.shop = 3 AND` +
		` i.id = item)) FROM lines l WHERE l.shop = 3 AND "order" = o.id) FROM orders o WHERE shop = 3 AND id = -#`},
	{"checkout in PL/pgSQL", "SELECT checkout(3, #)"},
	{"checkout through an ORM", "BEGIN\nSELECT * FROM items WHERE shop = 3 AND id = #\n" +
		"INSERT INTO orders VALUES (3, 1000 + #) RETURNING total\nINSERT INTO lines VALUES (3, 1000 + #, #)\n" +
		"UPDATE items SET stock = stock - 1 WHERE shop = 3 AND id = #\nCOMMIT"},
}

// tenantTable returns the table for five nodes with colocated tables.
func (n *slowNetwork) tenantTable(farFromPostgres *pgconn.PgConn) string {
	n.oneWay.Store(0)
	n.ask(farFromPostgres, strings.ReplaceAll(tenantSchema, "@", ""))
	c := n.startCluster(tenantNodes)
	n.ask(n.connect(c.Nodes[0].SQL, "serializable"),
		strings.ReplaceAll(tenantSchema, "@", "WITH (colocate_by = shop)"))
	s := &server{name: "Cairn"}
	clients := []*pgconn.PgConn{farFromPostgres}
	for _, setting := range []string{"on", "off"} {
		for _, node := range c.Nodes {
			clients = append(clients, n.connect(node.SQL, "serializable"))
			n.ask(clients[len(clients)-1], "SET forward_transactions = "+setting)
		}
	}
	for _, node := range c.Nodes {
		s.urls = append(s.urls, node.URL())
	}
	n.check(s.spread(context.Background(), splitEvenly("TABLE items", tenantNodes, tenantNodes)))
	table := "\n## Five nodes\n\nThe tables are [colocated](../design/colocation.md) by tenant, and each tenant has " +
		"its own range. Cairn's figures are\nthose of a client on each node, all for the same tenant.\n\n" +
		"| | PostgreSQL, far | Cairn | Cairn without forwarding |\n|---|--:|--:|--:|\n"
	list := func(counts []int) string { return strings.Trim(fmt.Sprint(counts), "[]") }
	for _, transaction := range tenantTransactions {
		counts := n.count(clients, transaction[1])
		row := fmt.Sprintf("| %s | %d | %s | %s |", transaction[0], counts[0], list(counts[1:1+tenantNodes]),
			list(counts[1+tenantNodes:]))
		n.Logf("%s", row)
		table += row + "\n"
	}
	return table
}

// startCluster starts nodes whose traffic passes through proxies.
func (n *slowNetwork) startCluster(size int) *cluster.Cluster {
	c := cluster.StartClusterWith(n.owner, size, func(node *cluster.Node) []string {
		return []string{"--advertise-rpc=" + n.proxy(node.RPC)}
	})
	c.WaitReplicated(n.owner)
	return c
}
