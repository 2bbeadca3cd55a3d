package main

import (
	"context"
	"database/sql"
	"errors"
	"strings"

	"github.com/keywave-go/keywave/harness/examples/shop/internal/login"
	"github.com/keywave-go/keywave/harness/service"
	"github.com/keywave-go/keywave/tool"
)

// A history is the conversation as the model reads it. This one has only calls and the texts of
// their results. A real one also stores the user's text before the model is asked, the provider's
// message with the calls, and the images in results. It pairs the provider's own IDs with the results
// by their position.
type history struct{ db *sql.DB }

func openHistory(ctx context.Context, db *sql.DB) (history, error) {
	const create = `CREATE TABLE IF NOT EXISTS history (
		tenant TEXT, conversation TEXT, position INT, call_id TEXT, result TEXT,
		PRIMARY KEY (tenant, conversation, position))`
	_, err := db.ExecContext(ctx, create)
	if err != nil { // another replica may have created it at the same moment
		_, err = db.ExecContext(ctx, create)
	}
	return history{db}, err
}

// addCalls stores calls at the end of a history with the given length.
func (h history) addCalls(ctx context.Context, conversation string, length int, calls []tool.Call) error {
	tenant, err := login.Tenant(ctx)
	if err != nil {
		return err
	}
	for i, call := range calls {
		const insert = `INSERT INTO history VALUES ($1, $2, $3, $4, NULL)`
		_, err := h.db.ExecContext(ctx, insert, tenant, conversation, length+i, call.ID)
		if err != nil {
			return err
		}
	}
	return nil
}

// addResults stores results by the IDs of their calls, so it does no harm to add them again.
func (h history) addResults(ctx context.Context, conversation string, m service.Message) error {
	tenant, err := login.Tenant(ctx)
	if err != nil {
		return err
	}
	for i, result := range m.Results {
		text := result.Text()
		if strings.TrimSpace(text) == "" { // Anthropic refuses a blank text
			text = "(no output)"
		}
		const update = `UPDATE history SET result = $1 WHERE tenant = $2 AND conversation = $3 AND call_id = $4`
		_, err := h.db.ExecContext(ctx, update, text, tenant, conversation, m.Calls[i].ID)
		if err != nil {
			return err
		}
	}
	return nil
}

// read returns the result of each call. Providers refuse a call without one, which has never reached
// the service. That holds only after the results of Cancel or Last were added, with the turn locked.
func (h history) read(ctx context.Context, conversation string) (results []string, err error) {
	tenant, err := login.Tenant(ctx)
	if err != nil {
		return nil, err
	}
	const query = `SELECT coalesce(result, 'The call did not run.') FROM history
		WHERE tenant = $1 AND conversation = $2 ORDER BY position`
	rows, err := h.db.QueryContext(ctx, query, tenant, conversation)
	if err != nil {
		return nil, err
	}
	for rows.Next() {
		var result string
		if err := rows.Scan(&result); err != nil {
			return nil, errors.Join(err, rows.Close())
		}
		results = append(results, result)
	}
	return results, rows.Err()
}
