# The manual as a web site. `make site` builds it in bin/site.
site_name: Ledger
site_description: The manual of Ledger, a journal engine for orders and fills
site_dir: bin/site
use_directory_urls: false # the site then works below any path, and on any file server

# The hooks take the navigation from docs/README.md, and add the files outside docs that pages link to.
hooks:
  - .ci/site_hooks.py
not_in_nav: |
  /adr/0*.md

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # the theme would load its fonts from Google
  features:
    - content.code.copy
    - navigation.footer
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
extra_css:
  - site.css

plugins:
  - search:
      separator: '[\s\-.,:;=/()\[\]"`]+' # so that ErrDuplicate finds store.ErrDuplicate

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors
