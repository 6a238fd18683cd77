package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// errUnknownItem rolls back a new order with an invalid item, which 1% of them have (clause 2.4.1.4).
var errUnknownItem = errors.New("unknown item")

type orderLine struct {
	item, supplier, quantity int
	price                    float64
	info                     string
}

// newOrder enters an order of several items (clause 2.4).
func (t *terminal) newOrder(ctx context.Context) error {
	district, customer := between(t.random, 1, tpccDistricts), t.anyCustomer()
	lines := make([]orderLine, between(t.random, 5, 15))
	allLocal := 1
	for i := range lines {
		lines[i] = orderLine{
			item: nonUniform(t.random, 8191, itemConstant, 1, t.scale.Items), supplier: t.warehouse,
			quantity: between(t.random, 1, 10),
		}
		if t.random.IntN(100) == 0 {
			lines[i].supplier = t.otherWarehouse()
			if lines[i].supplier != t.warehouse {
				allLocal = 0
			}
		}
	}
	// Update the stock rows in a fixed order to avoid deadlocks.
	slices.SortFunc(lines, func(a, b orderLine) int {
		return cmp.Or(cmp.Compare(a.supplier, b.supplier), cmp.Compare(a.item, b.item))
	})
	if t.random.IntN(100) == 0 {
		lines[len(lines)-1].item = t.scale.Items + 1
	}
	err := t.transaction(ctx, func(tx pgx.Tx) error {
		order := 0
		var first pgx.Batch
		ignore := func(pgx.Row) error { return nil }
		first.Queue("SELECT w_tax FROM warehouse WHERE w_id = $1", t.warehouse).QueryRow(ignore)
		first.Queue("SELECT c_discount, c_last, c_credit FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3",
			t.warehouse, district, customer).QueryRow(ignore)
		first.Queue(
			"UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = $1 AND d_id = $2 RETURNING "+
				"d_next_o_id - 1",
			t.warehouse, district,
		).QueryRow(func(row pgx.Row) error { return row.Scan(&order) })
		if err := tx.SendBatch(ctx, &first).Close(); err != nil {
			return err
		}
		var items pgx.Batch
		for i := range lines {
			l := &lines[i]
			items.Queue("SELECT i_price FROM item WHERE i_id = $1", l.item).QueryRow(func(row pgx.Row) error {
				err := row.Scan(&l.price)
				if errors.Is(err, pgx.ErrNoRows) {
					return errUnknownItem
				}
				return err
			})
			remote := 0
			if l.supplier != t.warehouse {
				remote = 1
			}
			items.Queue(fmt.Sprintf(`UPDATE stock SET s_quantity = CASE WHEN s_quantity >= $3 + 10 THEN s_quantity - $3
				ELSE s_quantity - $3 + 91 END,
				s_ytd = s_ytd + $3, s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + $4
				WHERE s_w_id = $1 AND s_i_id = $2 RETURNING s_dist_%02d`, district),
				l.supplier, l.item, l.quantity, remote).QueryRow(func(row pgx.Row) error { return row.Scan(&l.info) })
		}
		if err := tx.SendBatch(ctx, &items).Close(); err != nil {
			return err
		}
		var rows pgx.Batch
		rows.Queue("INSERT INTO orders VALUES ($1, $2, $3, $4, now(), NULL, $5, $6)", t.warehouse, district, order,
			customer, len(lines), allLocal)
		rows.Queue("INSERT INTO new_order VALUES ($1, $2, $3)", t.warehouse, district, order)
		for i, l := range lines {
			rows.Queue("INSERT INTO order_line VALUES ($1, $2, $3, $4, $5, $6, NULL, $7, $8, $9)",
				t.warehouse, district, order, i+1, l.item, l.supplier, l.quantity, float64(l.quantity)*l.price, l.info)
		}
		return tx.SendBatch(ctx, &rows).Close()
	})
	if errors.Is(err, errUnknownItem) {
		return nil
	}
	return err
}

// payment records a customer's payment (clause 2.5).
func (t *terminal) payment(ctx context.Context) error {
	district := between(t.random, 1, tpccDistricts)
	customerWarehouse, customerDistrict := t.warehouse, district
	if t.random.IntN(100) < 15 {
		customerWarehouse, customerDistrict = t.otherWarehouse(), between(t.random, 1, tpccDistricts)
	}
	id, name := t.customerChoice()
	amount := cents(between(t.random, 100, 500000))
	return t.transaction(ctx, func(tx pgx.Tx) error {
		customer, err := t.customer(ctx, tx, customerWarehouse, customerDistrict, id, name)
		if err != nil {
			return err
		}
		var warehouseName, districtName string
		var updates pgx.Batch
		updates.Queue(`UPDATE customer SET c_balance = c_balance - $4, c_ytd_payment = c_ytd_payment + $4,
			c_payment_cnt = c_payment_cnt + 1,
			c_data = CASE WHEN c_credit = 'BC' THEN left($5 || c_data, 500) ELSE c_data END
			WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3`,
			customerWarehouse, customerDistrict, customer, amount,
			fmt.Sprintf("%d %d %d %d %d %s ", customer, customerDistrict, customerWarehouse, district,
				t.warehouse, amount))
		updates.Queue("UPDATE district SET d_ytd = d_ytd + $3 WHERE d_w_id = $1 AND d_id = $2 RETURNING d_name",
			t.warehouse, district, amount).QueryRow(func(row pgx.Row) error { return row.Scan(&districtName) })
		updates.Queue("UPDATE warehouse SET w_ytd = w_ytd + $2 WHERE w_id = $1 RETURNING w_name", t.warehouse, amount).
			QueryRow(func(row pgx.Row) error { return row.Scan(&warehouseName) })
		if err := tx.SendBatch(ctx, &updates).Close(); err != nil {
			return err
		}
		_, err = tx.Exec(ctx, "INSERT INTO history VALUES ($1, $2, $3, $4, $5, now(), $6, $7)", customerWarehouse,
			customerDistrict, customer, t.warehouse, district, amount, warehouseName+"    "+districtName)
		return err
	})
}

// orderStatus reads a customer's last order (clause 2.6).
func (t *terminal) orderStatus(ctx context.Context) error {
	district := between(t.random, 1, tpccDistricts)
	id, name := t.customerChoice()
	return t.transaction(ctx, func(tx pgx.Tx) error {
		customer, err := t.customer(ctx, tx, t.warehouse, district, id, name)
		if err != nil {
			return err
		}
		order := 0
		var queries pgx.Batch
		queries.Queue(
			"SELECT c_balance, c_first, c_middle, c_last FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3",
			t.warehouse, district, customer).QueryRow(func(pgx.Row) error { return nil })
		queries.Queue(
			"SELECT o_id, o_entry_d, o_carrier_id FROM orders WHERE o_w_id = $1 AND o_d_id = $2 AND o_c_id = $3 "+
				"ORDER BY o_id DESC LIMIT 1",
			t.warehouse, district, customer,
		).QueryRow(func(row pgx.Row) error { return row.Scan(&order, nil, nil) })
		if err := tx.SendBatch(ctx, &queries).Close(); err != nil {
			return err
		}
		lines, err := drain(
			tx.Query(ctx,
				"SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line WHERE ol_w_id "+
					"= $1 AND ol_d_id = $2 AND ol_o_id = $3",
				t.warehouse, district, order),
		)
		if err == nil && lines < 5 {
			err = fmt.Errorf("order %d of district %d of warehouse %d has %d lines", order, district,
				t.warehouse, lines)
		}
		return err
	})
}

// delivery delivers the oldest order of each district (clause 2.7).
func (t *terminal) delivery(ctx context.Context) error {
	carrier := between(t.random, 1, 10)
	return t.transaction(ctx, func(tx pgx.Tx) error {
		var orders, customers [tpccDistricts]int // 0 if the district has no new order
		var oldest pgx.Batch
		for i := range orders {
			oldest.Queue("SELECT no_o_id FROM new_order WHERE no_w_id = $1 AND no_d_id = $2 ORDER BY no_o_id LIMIT "+
				"1 FOR UPDATE", t.warehouse, i+1).
				QueryRow(func(row pgx.Row) error {
					if err := row.Scan(&orders[i]); !errors.Is(err, pgx.ErrNoRows) {
						return err
					}
					return nil
				})
		}
		if err := tx.SendBatch(ctx, &oldest).Close(); err != nil {
			return err
		}
		var updates pgx.Batch
		for i, order := range orders {
			if order == 0 {
				continue
			}
			updates.Queue("DELETE FROM new_order WHERE no_w_id = $1 AND no_d_id = $2 AND no_o_id = $3",
				t.warehouse, i+1, order)
			updates.Queue(
				"UPDATE orders SET o_carrier_id = $4 WHERE o_w_id = $1 AND o_d_id = $2 AND o_id = $3 RETURNING o_c_id",
				t.warehouse, i+1, order, carrier).QueryRow(func(row pgx.Row) error { return row.Scan(&customers[i]) })
			updates.Queue(
				"UPDATE order_line SET ol_delivery_d = now() WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3",
				t.warehouse, i+1, order)
		}
		if err := tx.SendBatch(ctx, &updates).Close(); err != nil {
			return err
		}
		var credits pgx.Batch
		for i, order := range orders {
			if order != 0 {
				credits.Queue(`UPDATE customer SET c_delivery_cnt = c_delivery_cnt + 1,
					c_balance = c_balance + (SELECT sum(ol_amount) FROM order_line WHERE ol_w_id = $1 AND ol_d_id = $2
					AND ol_o_id = $4)
					WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3`, t.warehouse, i+1, customers[i], order)
			}
		}
		return tx.SendBatch(ctx, &credits).Close()
	})
}

// stockLevel counts the items of the last twenty orders whose stock is low (clause 2.8).
func (t *terminal) stockLevel(ctx context.Context) error {
	threshold := between(t.random, 10, 20)
	return t.transaction(ctx, func(tx pgx.Tx) error {
		next, low := 0, 0
		if err := tx.QueryRow(
			ctx, "SELECT d_next_o_id FROM district WHERE d_w_id = $1 AND d_id = $2", t.warehouse, t.district,
		).Scan(&next); err != nil {
			return err
		}
		return tx.QueryRow(ctx, `SELECT count(DISTINCT s_i_id) FROM order_line JOIN stock
			ON s_w_id = ol_w_id AND s_i_id = ol_i_id
			WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id >= $3 AND ol_o_id < $4
			AND s_quantity < $5`, t.warehouse, t.district, next-20, next, threshold).Scan(&low)
	})
}
