# The settings of script/manual, which adds the pages, the navigation and the version.
site_name: Quorate
strict: true
use_directory_urls: false  # a browser shows no index.html for a folder under file://
# MkDocs' own themes load scripts from other hosts, and their search needs a web server.
theme:
  name: null
  custom_dir: theme
  static_templates: [search.html]
  search_index_only: true
markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences:
      preserve_tabs: true
