package workload

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"
)

// tpccChecks are the consistency conditions of the specification (clause 3.3.2),
// in its order. Each query finds what breaks its condition.
var tpccChecks = []struct{ condition, broken string }{
	{
		"a warehouse has earned what its districts have",
		`SELECT w_id FROM warehouse LEFT JOIN (SELECT d_w_id, sum(d_ytd) AS earned FROM district GROUP BY d_w_id) AS d ON d_w_id = w_id WHERE w_ytd IS DISTINCT FROM earned`,
	},
	{"a district's next order follows its last one, which is also the last that waits",
		`SELECT d_w_id, d_id FROM district
		LEFT JOIN (SELECT o_w_id, o_d_id, max(o_id) AS newest FROM orders GROUP BY o_w_id, o_d_id) AS o ON o_w_id = d_w_id AND o_d_id = d_id
		LEFT JOIN (SELECT no_w_id, no_d_id, max(no_o_id) AS waiting FROM new_order GROUP BY no_w_id, no_d_id) AS n ON no_w_id = d_w_id AND no_d_id = d_id
		WHERE newest IS DISTINCT FROM d_next_o_id - 1 OR waiting <> d_next_o_id - 1`},
	{
		"the orders that wait follow each other",
		`SELECT no_w_id, no_d_id FROM new_order GROUP BY no_w_id, no_d_id HAVING max(no_o_id) - min(no_o_id) + 1 <> count(*)`,
	},
	{"a district has as many lines as its orders say",
		`SELECT o_w_id, o_d_id FROM (SELECT o_w_id, o_d_id, sum(o_ol_cnt) AS said FROM orders GROUP BY o_w_id, o_d_id) AS o
		FULL JOIN (SELECT ol_w_id, ol_d_id, count(*) AS found FROM order_line GROUP BY ol_w_id, ol_d_id) AS l ON ol_w_id = o_w_id AND ol_d_id = o_d_id
		WHERE said IS DISTINCT FROM found`},
	{"an order has a carrier unless it waits",
		`SELECT o_w_id, o_d_id, o_id FROM orders LEFT JOIN new_order ON no_w_id = o_w_id AND no_d_id = o_d_id AND no_o_id = o_id
		WHERE (o_carrier_id IS NULL) <> (no_o_id IS NOT NULL)`},
	{"an order has as many lines as it says",
		`SELECT o_w_id, o_d_id, o_id FROM orders
		LEFT JOIN (SELECT ol_w_id, ol_d_id, ol_o_id, count(*) AS found FROM order_line GROUP BY ol_w_id, ol_d_id, ol_o_id) AS l
		ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id WHERE found IS DISTINCT FROM o_ol_cnt`},
	{"a line is delivered when its order has a carrier",
		`SELECT ol_w_id, ol_d_id, ol_o_id, ol_number FROM order_line JOIN orders ON o_w_id = ol_w_id AND o_d_id = ol_d_id AND o_id = ol_o_id
		WHERE (ol_delivery_d IS NULL) <> (o_carrier_id IS NULL)`},
	{
		"a warehouse has earned what its history says",
		`SELECT w_id FROM warehouse LEFT JOIN (SELECT h_w_id, sum(h_amount) AS paid FROM history GROUP BY h_w_id) AS h ON h_w_id = w_id WHERE w_ytd IS DISTINCT FROM paid`,
	},
	{"a district has earned what its history says",
		`SELECT d_w_id, d_id FROM district LEFT JOIN (SELECT h_w_id, h_d_id, sum(h_amount) AS paid FROM history GROUP BY h_w_id, h_d_id) AS h
		ON h_w_id = d_w_id AND h_d_id = d_id WHERE d_ytd IS DISTINCT FROM paid`},
	{"a customer owes what was delivered and is not paid",
		`SELECT c_w_id, c_d_id, c_id FROM customer ` + deliveredToCustomer + `
		LEFT JOIN (SELECT h_c_w_id, h_c_d_id, h_c_id, sum(h_amount) AS paid FROM history GROUP BY h_c_w_id, h_c_d_id, h_c_id) AS h
		ON h_c_w_id = c_w_id AND h_c_d_id = c_d_id AND h_c_id = c_id WHERE c_balance <> coalesce(cost, 0) - coalesce(paid, 0)`},
	// The specification has it for tables that were just loaded: 2,100 orders of a
	// district don't wait. Each delivery adds one to them and to a customer's count.
	{"the orders that don't wait are those that were loaded so and those that were delivered",
		`SELECT c_w_id, c_d_id FROM (SELECT c_w_id, c_d_id, count(*) * 7 / 10 + sum(c_delivery_cnt) AS delivered FROM customer GROUP BY c_w_id, c_d_id) AS c
		LEFT JOIN (SELECT o_w_id, o_d_id, count(*) AS entered FROM orders GROUP BY o_w_id, o_d_id) AS o ON o_w_id = c_w_id AND o_d_id = c_d_id
		LEFT JOIN (SELECT no_w_id, no_d_id, count(*) AS waiting FROM new_order GROUP BY no_w_id, no_d_id) AS n ON no_w_id = c_w_id AND no_d_id = c_d_id
		WHERE delivered <> coalesce(entered, 0) - coalesce(waiting, 0)`},
	{
		"what a customer owes and has paid is what was delivered",
		`SELECT c_w_id, c_d_id, c_id FROM customer ` + deliveredToCustomer +
			` WHERE c_balance + c_ytd_payment <> coalesce(cost, 0)`,
	},
}

const deliveredToCustomer = `LEFT JOIN (SELECT o_w_id, o_d_id, o_c_id, sum(ol_amount) AS cost FROM orders JOIN order_line ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id
	WHERE ol_delivery_d IS NOT NULL GROUP BY o_w_id, o_d_id, o_c_id) AS l ON o_w_id = c_w_id AND o_d_id = c_d_id AND o_c_id = c_id`

// CheckTPCC looks whether TPC-C's tables agree, while nobody changes them. It
// tells say what holds; the error names all that doesn't.
func CheckTPCC(ctx context.Context, pool *pgxpool.Pool, say func(string)) error {
	var errs []error
	for i, check := range tpccChecks {
		count := 0
		if err := pool.QueryRow(ctx, "SELECT count(*) FROM ("+check.broken+") AS broken").Scan(&count); err != nil {
			return fmt.Errorf("condition %d: %w", i+1, err)
		}
		if count > 0 {
			errs = append(errs,
				fmt.Errorf("condition %d does not hold: %s (broken in %d places)", i+1, check.condition, count))
			continue
		}
		say(fmt.Sprintf("condition %2d holds: %s", i+1, check.condition))
	}
	return errors.Join(errs...)
}
