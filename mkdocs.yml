# The settings of the web site, for Zensical. `make site` builds it in bin/site, from the copy of the manual to which
# .ci/site_pages.py has added the navigation.
site_name: Ledger
site_description: The manual of Ledger, a journal engine for orders and fills
use_directory_urls: false # the site then works below any path, and on any file server

validation:
  invalid_links: true
  invalid_link_anchors: true

theme:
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
