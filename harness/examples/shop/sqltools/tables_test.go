package sqltools

import (
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"os"
	"strings"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/tooltest"
)

// The main module has no driver, so tooltest.Tables is tested here.

type database struct {
	*sql.DB
	t          *testing.T
	isPostgres bool
}

func (d database) run(statement string, args ...any) {
	d.t.Helper()
	_, err := d.Exec(statement, args...)
	require.NoError(d.t, err)
}

func (d database) digest(names ...string) string {
	d.t.Helper()
	text, err := tooltest.Tables(d.DB, names...)
	require.NoError(d.t, err)
	require.True(d.t, json.Valid([]byte(text)))
	return text
}

// addSchema creates a schema whose name begins with a prefix, and returns that name.
func (d database) addSchema(prefix string) string {
	d.t.Helper()
	if !d.isPostgres {
		d.run(`ATTACH ':memory:' AS ` + quote(prefix))
		return prefix
	}
	name := prefix + "_" + strings.ToLower(rand.Text()) // other tests share the server
	d.run("CREATE SCHEMA " + quote(name))
	d.t.Cleanup(func() { d.run("DROP SCHEMA " + quote(name) + " CASCADE") })
	return name
}

func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func forEachDatabase(t *testing.T, test func(*testing.T, database)) {
	for driver, source := range map[string]string{"sqlite": ":memory:", "pgx": os.Getenv("SHOP_TEST_POSTGRES")} {
		t.Run(driver, func(t *testing.T) {
			if source == "" {
				t.Skip("make shop starts the server that this test needs")
			}
			db, err := sql.Open(driver, source)
			require.NoError(t, err)
			t.Cleanup(func() { db.Close() })
			db.SetMaxOpenConns(1)
			d := database{db, t, driver == "pgx"}
			if d.isPostgres {
				own := d.addSchema("tables")
				d.run("SET search_path = " + own)
			}
			test(t, d)
		})
	}
}

func TestTheDigestDoesNotDependOnTheOrderOfRows(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d database) {
		d.run(`CREATE TABLE tags (name TEXT, count INT); CREATE TABLE unused (id INT)`)
		const want = `{"tags":{"a":{"name":"a","count":2},"a#2":{"name":"a","count":2},"b":{"name":"b","count":null}},"unused":{}}`
		for _, values := range []string{`('a', 2), ('b', NULL), ('a', 2)`, `('b', NULL), ('a', 2), ('a', 2)`} {
			d.run(`DELETE FROM tags; INSERT INTO tags VALUES ` + values)
			assert.Equal(t, want, d.digest("unused", "tags"))
		}
	})
}

func TestEveryChangeOfAValueChangesTheDigest(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d database) {
		values := map[string][]string{
			"TEXT":      {`''`, `'null'`, `'a'`, `'a '`},
			"BIGINT":    {`0`, `9007199254740992`, `9007199254740993`},
			"TIMESTAMP": {`'2026-01-02 03:04:05'`, `'2026-01-02 03:04:05.000001'`},
		}
		if d.isPostgres {
			values["BYTEA"] = []string{`''`, `'ff'`, `'\xff'`, `'\xfe'`, `'\x00'`}
			values["FLOAT"] = []string{`0.5`, `'NaN'`, `'Infinity'`, `'-Infinity'`}
			values["REAL"] = []string{`0.5`, `'NaN'`}
			values["TIMESTAMPTZ"] = []string{`'2026-01-02 03:04:05+02'`, `'12026-01-02'`, `'infinity'`}
			values["JSONB"] = []string{`'null'`, `'{"a":1}'`}
			values["NUMERIC[]"] = []string{`'{}'`, `'{1.5}'`}
		} else {
			values["BLOB"] = []string{`x''`, `'ff'`, `x'6666'`, `x'ff'`, `x'fe'`, `CAST(x'ff' AS TEXT)`, `CAST(x'fe' AS TEXT)`}
			values["FLOAT"] = []string{`0.5`, `1e999`, `-1e999`}
		}
		for columnType, literals := range values {
			d.run(`DROP TABLE IF EXISTS one; CREATE TABLE one (v ` + columnType + `); INSERT INTO one VALUES (NULL)`)
			seen := []string{d.digest("one")}
			for _, literal := range literals {
				d.run(`UPDATE one SET v = ` + literal)
				assert.NotContains(t, seen, d.digest("one"), literal)
				seen = append(seen, d.digest("one"))
			}
			if d.isPostgres { // the driver has prepared the query for this type
				d.run(`DROP TABLE one`)
				_, err := tooltest.Tables(d.DB, "one")
				require.Error(t, err)
			}
		}
	})
}

func TestANameStaysAName(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d database) {
		d.run(`CREATE TABLE "order" (id INT); CREATE TABLE "My ""old"".orders?" (id INT)`)
		assert.Equal(t, `{"My \"old\".orders?":{},"order":{}}`, d.digest("order", `My "old".orders?`))
		for _, name := range []string{"missing", "", "order\x00", `order"; DROP TABLE "order`, `order" WHERE 1=1 --`} {
			_, err := tooltest.Tables(d.DB, "order", name)
			assert.ErrorContains(t, err, "read table", name)
		}
		assert.Equal(t, `{"order":{}}`, d.digest("order"))

		_, err := tooltest.Tables(d.DB)
		assert.ErrorContains(t, err, "at least one table")
		_, err = tooltest.Tables(nil, "order")
		assert.ErrorContains(t, err, "needs a database")
	})
}

func TestANameCanBeginWithASchema(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d database) {
		name := d.addSchema("auth") + ".users"
		d.run(`CREATE TABLE users (name TEXT); INSERT INTO users VALUES ('ann')`)
		d.run(`CREATE TABLE ` + name + ` (name TEXT); INSERT INTO ` + name + ` VALUES ('bob')`)
		want := `{"` + name + `":{"bob":{"name":"bob"}},"users":{"ann":{"name":"ann"}}}`
		assert.Equal(t, want, d.digest("users", name))

		// A table that has the dot in its own name wins.
		d.run(`CREATE TABLE ` + quote(name) + ` (name TEXT)`)
		assert.Equal(t, `{"`+name+`":{}}`, d.digest(name))
	})
}

func TestASchemaAndItsTableStayNames(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d database) {
		oddSchema, oddTable := d.addSchema(`My "old"`), `a"."b; --`
		quoted := quote(oddSchema) + "." + quote(oddTable)
		d.run(`CREATE TABLE ` + quoted + ` (id INT); INSERT INTO ` + quoted + ` VALUES (7)`)
		assert.Contains(t, d.digest(oddSchema+"."+oddTable), `{"7":{"id":7}}`)

		auth := d.addSchema("auth")
		d.run(`CREATE TABLE ` + auth + `.users (id INT); CREATE TABLE users (id INT)`)
		for _, name := range []string{
			".", ".users", auth + ".", "missing.users", auth + ".users.id", auth + ".users\x00",
			auth + `"."users`,
			`"` + auth + `"."users"`,
			auth + `.users" WHERE 1=1 --`,
			auth + `.users"; DROP TABLE "users`,
			`users" --.users`,
			`users"; DROP TABLE users; --.users`,
		} {
			_, err := tooltest.Tables(d.DB, name)
			assert.ErrorContains(t, err, "read table", name)
		}
		assert.Equal(t, `{"`+auth+`.users":{},"users":{}}`, d.digest("users", auth+".users"))
	})
}

func TestADateKeepsItsSpellingAndNoRowHidesAnother(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d database) {
		d.run(`CREATE TABLE days (day DATE); INSERT INTO days VALUES ('2026-03-17')`)
		assert.Equal(t, `{"days":{"2026-03-17":{"day":"2026-03-17"}}}`, d.digest("days"))

		d.run(`CREATE TABLE tags (name TEXT); INSERT INTO tags VALUES ('a'), ('a'), ('a#2'), ('a')`)
		d.run(`CREATE VIEW names AS SELECT name FROM tags`)
		assert.Equal(t, 4, strings.Count(d.digest("names"), `"name"`))
		if !d.isPostgres { // only SQLite can mix types, and texts are sorted before numbers
			d.run(`CREATE TABLE mixed (v); INSERT INTO mixed VALUES ('1#2'), (1), (1)`)
			assert.Equal(t, 3, strings.Count(d.digest("mixed"), `"v"`))
		}
	})
}
