// Package storetest has a store for tests of package service, because the main module has no driver
// for a database.
package storetest

import (
	"context"
	"sync"
)

// Memory is a service.Store in memory. The zero Memory is empty.
type Memory struct {
	mu   sync.Mutex
	rows map[key]row
}

type key struct{ tenant, conversation string }

type row struct {
	state   []byte
	version int64
}

// Load implements service.Store.
func (m *Memory) Load(_ context.Context, tenant, conversation string) ([]byte, int64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.rows[key{tenant, conversation}]
	return r.state, r.version, nil
}

// CompareAndSwap implements service.Store.
func (m *Memory) CompareAndSwap(_ context.Context, tenant, conversation string, version int64, state []byte) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	k := key{tenant, conversation}
	if m.rows[k].version != version {
		return false, nil
	}
	if m.rows == nil {
		m.rows = map[key]row{}
	}
	m.rows[k] = row{state, version + 1}
	return true, nil
}
