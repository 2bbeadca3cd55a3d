// Ownloop is an HTTP service with a loop of its own around the model, and approvals and results
// that come later. The README of the shop shows how to run it.
package main

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
	_ "modernc.org/sqlite"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/postgres"
)

var (
	port = flag.Int("port", 8080, "port on 127.0.0.1; 0 takes a free one")
	file = flag.String("data", "ownloop.db", "SQLite file, unless SHOP_POSTGRES is set")
)

func main() {
	flag.Parse()
	log.Fatal(run(context.Background()))
}

func run(ctx context.Context) error {
	driver, source := "sqlite", *file+"?_pragma=busy_timeout(10000)&_pragma=journal_mode(wal)"
	domain, turns := exec.NewDomain(), exec.NewDomain()
	if url := os.Getenv("SHOP_POSTGRES"); url != "" {
		cluster, err := postgres.Open(ctx, url)
		if err != nil {
			return err
		}
		defer cluster.Close()
		driver, source = "pgx", url
		domain, turns = cluster.Domain("ownloop"), cluster.Domain("ownloop-turns")
	}
	db, err := sql.Open(driver, source)
	if err != nil {
		return err
	}
	defer db.Close()
	db.SetMaxOpenConns(10)
	tools, err := newTools()
	if err != nil {
		return err
	}
	l, err := newLoop(ctx, db, tools, domain, turns)
	if err != nil {
		return err
	}

	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", *port))
	if err != nil {
		return err
	}
	fmt.Printf("Listening on http://%s\n", listener.Addr())
	server := &http.Server{Handler: routes(l), ReadTimeout: time.Minute}
	return server.Serve(listener)
}
