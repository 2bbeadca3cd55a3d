package tooltest

import (
	"bytes"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// Tables returns all rows of the named tables as JSON, for use as a [World.Digest]:
//
//	Digest: func(db *sql.DB) (string, error) { return tooltest.Tables(db, "customers", "orders") },
//
// Name every table that a tool can change, including those that a cascade or a trigger changes. The
// text does not depend on the order of the rows, and a table needs no key. If rows get the current
// time or a random ID, remove those with [World.Normalize], and keep them out of the first column,
// by which the rows are sorted.
//
// Tables works with SQLite and PostgreSQL. Each name is quoted as a single identifier, so spell it as
// the database stores it, which in PostgreSQL is usually in lower case. For a table in another schema,
// set the connection's search_path.
func Tables(db *sql.DB, names ...string) (string, error) {
	if db == nil || len(names) == 0 {
		return "", errors.New("tooltest.Tables needs a database and the name of at least one table")
	}
	tables := map[string][]json.RawMessage{}
	for _, name := range names {
		rows, err := readTable(db, name)
		if err != nil {
			return "", fmt.Errorf("read table %q: %w", name, err)
		}
		tables[name] = rows
	}
	text, err := json.Marshal(tables)
	return string(text), err
}

// readTable returns the sorted rows of a table.
func readTable(db *sql.DB, name string) ([]json.RawMessage, error) {
	if name == "" || strings.ContainsRune(name, 0) { // a driver would end the query at the NUL
		return nil, errors.New("that is not the name of a table")
	}
	quoted := `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	rows, err := db.Query("SELECT * FROM " + quoted)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	values, targets := make([]any, len(columns)), make([]any, len(columns))
	for i := range values {
		targets[i] = &values[i]
	}
	table := []json.RawMessage{} // an empty table is [], and not null
	for rows.Next() {
		if err := rows.Scan(targets...); err != nil {
			return nil, err
		}
		row, err := encodeRow(columns, values)
		if err != nil {
			return nil, err
		}
		table = append(table, row)
	}
	slices.SortFunc(table, slices.Compare)
	return table, rows.Err()
}

// encodeRow returns an object whose members have the order of the columns. The first one is usually
// the key, so a row keeps its place among the sorted rows when its other values change.
func encodeRow(columns []string, values []any) (json.RawMessage, error) {
	members := make([][]byte, len(columns))
	for i, column := range columns {
		name, _ := json.Marshal(column) // every string can be encoded
		value, err := json.Marshal(encodable(values[i]))
		if err != nil {
			return nil, fmt.Errorf("column %q: %w", column, err)
		}
		members[i] = fmt.Appendf(name, ":%s", value)
	}
	return fmt.Appendf(nil, "{%s}", bytes.Join(members, []byte(","))), nil
}

// encodable replaces the values of a driver that JSON would refuse, or could not tell from others.
func encodable(value any) any {
	switch v := value.(type) {
	case []byte:
		if utf8.Valid(v) { // drivers also return JSON and numbers as bytes, and the search needs their words
			return map[string]string{"bytes": string(v)}
		}
		return map[string]string{"hex": hex.EncodeToString(v)}
	case string:
		if !utf8.ValidString(v) {
			return map[string]string{"invalidText": hex.EncodeToString([]byte(v))}
		}
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return map[string]string{"number": fmt.Sprint(v)}
		}
	case time.Time:
		return v.UTC().Format(time.RFC3339Nano)
	}
	return value
}
