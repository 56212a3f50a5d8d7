# make dist runs this. It builds a snapshot, which needs no git tag: the Makefile passes the number in VERSION.
version: 2
project_name: ledger

before:
  hooks:
    - go mod verify
    - go vet ./...
    - make kafka-plugin

builds:
  - &program
    id: ledgerctl
    main: ./cmd/ledgerctl
    binary: ledgerctl
    env:
      - CGO_ENABLED=0
    flags:
      - -trimpath
      - -buildvcs=true
    ldflags:
      - -s -w
    mod_timestamp: "{{ .CommitTimestamp }}" # the same bytes again from the same commit
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
  - <<: *program
    id: exchange # generates the README's sample data
    main: ./examples/exchange
    binary: exchange
    hooks:
      post: # each platform links other modules
        - cmd: .ci/notices dist/licenses/{{ .Os }}_{{ .Arch }} ./cmd/ledgerctl ./examples/exchange
          env: ["GOOS={{ .Os }}", "GOARCH={{ .Arch }}"]
        - cmd: .ci/dist-libledger dist/libledger/{{ .Os }}_{{ .Arch }} # ledgerctl's licences cover its modules
          env: ["GOOS={{ .Os }}", "GOARCH={{ .Arch }}"]

archives:
  - ids: [ledgerctl, exchange]
    formats: [tar.gz]
    format_overrides:
      - goos: windows
        formats: [zip]
    name_template: "{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    files:
      - LICENSE
      - README.md
      - CHANGELOG.md
      - CONTRIBUTING.md
      - SECURITY.md
      - docs/*.*
      - docs/**/*
      # Files that the pages link to. TestArchiveLinks checks that none is missing.
      - bench/README.md
      - doc.go
      - examples/README.md
      - examples/trades.csv
      - java/README.md
      - libledger/README.md
      - python/README.md
      - bench/peers/servers.go
      - bench/peers/worker/by_hand.go
      - bench/peers/java/src/main/java/peers/*.java
      - bench/queries/*.py
      - cmd/ledgerctl/internal/querydriver/main.go
      - examples/**/*
      - importer/example_test.go
      - replay/example_test.go
      - store/example_ids_test.go
      - internal/remote/protocol/testdata/*.golden
      - internal/testkit/clients/README.md
      - internal/testkit/clients/testdata/*.tsv
      - libledger/include/*
      - libledger/loader/* # the crate compiles it
      - libledger/rust/Cargo.toml
      - libledger/rust/build.rs
      - libledger/rust/src/*
      - libledger/rust/derive/Cargo.toml
      - libledger/rust/derive/src/*
      - python/pyproject.toml # pip install ./python works in the unpacked archive
      - python/LICENSE
      - python/src/ledger_client/*.py
      - python/src/ledger_client/py.typed

      # Generated files, which TestArchiveLinks does not look for after the empty line.
      - src: dist/licenses/{{ .Os }}_{{ .Arch }}
        dst: licenses
      - src: dist/libledger/{{ .Os }}_{{ .Arch }}
        dst: libledger
      - src: java/client/target/ledger-client-*.jar
        dst: java
        strip_parent: true
      - src: java/kafka/target/ledger-kafka-*.zip
        dst: java
        strip_parent: true

checksum:
  name_template: checksums.txt
  algorithm: sha256

snapshot:
  version_template: "{{ .Env.LEDGER_VERSION }}"

changelog:
  disable: true # CHANGELOG.md is written by hand
