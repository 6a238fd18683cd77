package workload

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"
)

// tpccChecks are the consistency conditions of clause 3.3.2 of the specification, in order. Each query returns the
// violations of its condition.
var tpccChecks = []struct{ condition, broken string }{
	{
		"a warehouse's year-to-date total is the sum of its districts' totals",
		`SELECT w_id FROM warehouse LEFT JOIN (SELECT d_w_id, sum(d_ytd) AS earned FROM district GROUP BY d_w_id) AS d
			ON d_w_id = w_id WHERE w_ytd IS DISTINCT FROM earned`,
	},
	{"a district's next order ID follows its last order and its last new order",
		`SELECT d_w_id, d_id FROM district
		LEFT JOIN (SELECT o_w_id, o_d_id, max(o_id) AS newest FROM orders GROUP BY o_w_id, o_d_id) AS o
		ON o_w_id = d_w_id AND o_d_id = d_id
		LEFT JOIN (SELECT no_w_id, no_d_id, max(no_o_id) AS waiting FROM new_order GROUP BY no_w_id, no_d_id) AS n
		ON no_w_id = d_w_id AND no_d_id = d_id
		WHERE newest IS DISTINCT FROM d_next_o_id - 1 OR waiting <> d_next_o_id - 1`},
	{
		"a district's new orders have consecutive IDs",
		`SELECT no_w_id, no_d_id FROM new_order GROUP BY no_w_id, no_d_id
			HAVING max(no_o_id) - min(no_o_id) + 1 <> count(*)`,
	},
	{"a district's number of order lines is the sum of its orders' line counts",
		`SELECT o_w_id, o_d_id FROM (SELECT o_w_id, o_d_id, sum(o_ol_cnt) AS said FROM orders GROUP BY o_w_id, o_d_id)
			AS o
		FULL JOIN (SELECT ol_w_id, ol_d_id, count(*) AS found FROM order_line GROUP BY ol_w_id, ol_d_id) AS l
		ON ol_w_id = o_w_id AND ol_d_id = o_d_id
		WHERE said IS DISTINCT FROM found`},
	{"an order has a carrier unless it is a new order",
		`SELECT o_w_id, o_d_id, o_id FROM orders LEFT JOIN new_order ON no_w_id = o_w_id AND no_d_id = o_d_id
			AND no_o_id = o_id
		WHERE (o_carrier_id IS NULL) <> (no_o_id IS NOT NULL)`},
	{"an order's line count matches its lines",
		`SELECT o_w_id, o_d_id, o_id FROM orders
		LEFT JOIN (SELECT ol_w_id, ol_d_id, ol_o_id, count(*) AS found FROM order_line GROUP BY ol_w_id, ol_d_id,
		ol_o_id) AS l
		ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id WHERE found IS DISTINCT FROM o_ol_cnt`},
	{"a line is delivered when its order has a carrier",
		`SELECT ol_w_id, ol_d_id, ol_o_id, ol_number FROM order_line JOIN orders
			ON o_w_id = ol_w_id AND o_d_id = ol_d_id AND o_id = ol_o_id
		WHERE (ol_delivery_d IS NULL) <> (o_carrier_id IS NULL)`},
	{
		"a warehouse's year-to-date total matches its history",
		`SELECT w_id FROM warehouse LEFT JOIN (SELECT h_w_id, sum(h_amount) AS paid FROM history GROUP BY h_w_id) AS h
			ON h_w_id = w_id WHERE w_ytd IS DISTINCT FROM paid`,
	},
	{"a district's year-to-date total matches its history",
		`SELECT d_w_id, d_id FROM district LEFT JOIN (SELECT h_w_id, h_d_id, sum(h_amount) AS paid FROM history
			GROUP BY h_w_id, h_d_id) AS h
		ON h_w_id = d_w_id AND h_d_id = d_id WHERE d_ytd IS DISTINCT FROM paid`},
	{"a customer's balance is the delivered amount minus the payments",
		`SELECT c_w_id, c_d_id, c_id FROM customer ` + deliveredToCustomer + `
		LEFT JOIN (SELECT h_c_w_id, h_c_d_id, h_c_id, sum(h_amount) AS paid FROM history GROUP BY h_c_w_id, h_c_d_id,
		h_c_id) AS h
		ON h_c_w_id = c_w_id AND h_c_d_id = c_d_id AND h_c_id = c_id
		WHERE c_balance <> coalesce(cost, 0) - coalesce(paid, 0)`},
	// The specification states this condition only for freshly loaded tables, where each district has 2,100 delivered
	// orders. Each later delivery adds one to that number and to a customer's delivery count.
	{"the number of delivered orders matches the customers' delivery counts",
		`SELECT c_w_id, c_d_id FROM (SELECT c_w_id, c_d_id, count(*) * 7 / 10 + sum(c_delivery_cnt) AS delivered
			FROM customer GROUP BY c_w_id, c_d_id) AS c
		LEFT JOIN (SELECT o_w_id, o_d_id, count(*) AS entered FROM orders GROUP BY o_w_id, o_d_id) AS o
		ON o_w_id = c_w_id AND o_d_id = c_d_id
		LEFT JOIN (SELECT no_w_id, no_d_id, count(*) AS waiting FROM new_order GROUP BY no_w_id, no_d_id) AS n
		ON no_w_id = c_w_id AND no_d_id = c_d_id
		WHERE delivered <> coalesce(entered, 0) - coalesce(waiting, 0)`},
	{
		"a customer's balance plus year-to-date payments is the delivered amount",
		`SELECT c_w_id, c_d_id, c_id FROM customer ` + deliveredToCustomer +
			` WHERE c_balance + c_ytd_payment <> coalesce(cost, 0)`,
	},
}

const deliveredToCustomer = `LEFT JOIN (SELECT o_w_id, o_d_id, o_c_id, sum(ol_amount) AS cost
	FROM orders JOIN order_line ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id
	WHERE ol_delivery_d IS NOT NULL GROUP BY o_w_id, o_d_id, o_c_id) AS l ON o_w_id = c_w_id AND o_d_id = c_d_id
	AND o_c_id = c_id`

// CheckTPCC checks the consistency conditions. The tables must not be modified during the check. It passes each
// condition that holds to say, and returns an error that lists the others.
func CheckTPCC(ctx context.Context, pool *pgxpool.Pool, say func(string)) error {
	var errs []error
	for i, check := range tpccChecks {
		count := 0
		if err := pool.QueryRow(ctx, "SELECT count(*) FROM ("+check.broken+") AS broken").Scan(&count); err != nil {
			return fmt.Errorf("condition %d: %w", i+1, err)
		}
		if count > 0 {
			errs = append(errs,
				fmt.Errorf("condition %d does not hold: %s (%d violations)", i+1, check.condition, count))
			continue
		}
		say(fmt.Sprintf("condition %2d holds: %s", i+1, check.condition))
	}
	return errors.Join(errs...)
}
