package importer_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"example.com/ledger/importer"
	"example.com/ledger/store/connect"
)

func ExampleImport() {
	dir, err := os.MkdirTemp("", "ledger")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "trades.csv")
	rows := "time,ticker,price\n2026-10-12T09:30:00Z,ACME,111.50\n2026-10-12T09:30:01Z,ACME,111.25\n"
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		log.Fatal(err)
	}

	ctx := context.Background()
	db, err := connect.Open(ctx, dir, connect.Options{}) // or "ledger://host:7481"
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	for range 2 {
		report, err := importer.Import(ctx, db, "trades", importer.Options{
			Files: []string{file}, Preset: "csv", TimeColumn: "time",
			Map: []string{"sym=ticker:text", "px=price:2"},
		})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(report.Appended, "appended,", report.Existing, "already there")
	}
	// Output:
	// 2 appended, 0 already there
	// 0 appended, 2 already there
}
