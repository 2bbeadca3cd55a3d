// Command giftcard is the small shop of the tutorial tool/DECLARING.md. Cancelling an order refunds
// the gift card of a customer whom the call's arguments do not name.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A table stands for one of a database: each read and each write is atomic by itself.
type table[Row any] struct {
	name string
	mu   sync.Mutex
	rows map[string]Row
}

func (t *table[Row]) get(ctx context.Context, id string) (row Row, err error) {
	if err := exec.CheckClaims(ctx, plan.Reads(t.name+"/"+id)); err != nil {
		return row, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	row, ok := t.rows[id]
	if !ok {
		return row, fmt.Errorf("%q is not among the %s", id, t.name)
	}
	return row, nil
}

func (t *table[Row]) put(ctx context.Context, id string, row Row) error {
	if err := exec.CheckClaims(ctx, plan.Writes(t.name+"/"+id)); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows[id] = row
	return nil
}

type order struct {
	Customer     string `json:"customer"`
	Status       string `json:"status"`
	FromGiftCard int    `json:"fromGiftCard"`
}

type customer struct {
	City     string `json:"city"`
	GiftCard int    `json:"giftCard"`
}

type shop struct {
	orders    table[order]
	customers table[customer]
}

func newShop() *shop {
	return &shop{
		orders: table[order]{name: "orders", rows: map[string]order{
			"W1": {Customer: "C1", Status: "pending"},
			"W2": {Customer: "C2", Status: "pending", FromGiftCard: 30},
			"W3": {Customer: "C2", Status: "pending", FromGiftCard: 5},
		}},
		customers: table[customer]{name: "customers", rows: map[string]customer{
			"C1": {City: "Oslo"},
			"C2": {City: "Lima", GiftCard: 10},
		}},
	}
}

type byID struct {
	ID string `json:"id"`
}

func (s *shop) tools() ([]*tool.Tool, error) {
	getCustomer, err1 := tool.New(tool.Spec[byID, customer]{
		Name:     "get_customer",
		Classify: func(in byID) (plan.Call, error) { return plan.Reads("customers/" + in.ID), nil },
		Run:      func(ctx context.Context, in byID) (customer, error) { return s.customers.get(ctx, in.ID) },
	})
	cancelOrder, err2 := tool.New(tool.Spec[byID, order]{
		Name: "cancel_order",
		ClassifyContext: func(ctx context.Context, in byID) (plan.Call, error) {
			o, err := s.orders.get(ctx, in.ID)
			if err != nil {
				return plan.Call{}, err
			}
			return plan.Writes("orders/"+in.ID, "customers/"+o.Customer), nil
		},
		Run: s.cancel,
	})
	return []*tool.Tool{getCustomer, cancelOrder}, errors.Join(err1, err2)
}

func (s *shop) cancel(ctx context.Context, in byID) (order, error) {
	o, err := s.orders.get(ctx, in.ID)
	if err != nil {
		return order{}, err
	}
	if o.Status != "pending" {
		return order{}, fmt.Errorf("the order is %s", o.Status)
	}
	if o.FromGiftCard > 0 {
		if err := s.refund(ctx, o.Customer, o.FromGiftCard); err != nil {
			return order{}, err
		}
	}
	o.Status = "cancelled"
	return o, s.orders.put(ctx, in.ID, o)
}

func (s *shop) refund(ctx context.Context, id string, amount int) error {
	c, err := s.customers.get(ctx, id)
	if err != nil {
		return err
	}
	c.GiftCard += amount
	return s.customers.put(ctx, id, c)
}

func main() {
	list, err := newShop().tools()
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(list...)
	if err != nil {
		log.Fatal(err)
	}
	results, err := tool.Run(context.Background(), tools, []tool.Call{
		{Name: "cancel_order", Arguments: `{"id":"W2"}`},
		{Name: "cancel_order", Arguments: `{"id":"W3"}`},
		{Name: "get_customer", Arguments: `{"id":"C2"}`},
	})
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range results {
		fmt.Println(r.Text())
	}
}
