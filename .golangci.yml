# `make lint` applies this to the files that were added after LINT_BASE: see .ci/lint.
version: "2"

linters:
  default: standard
  exclusions:
    presets:
      - std-error-handling

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
